package model

// Controllers is what each controller says when it is asked by itself.
type Controllers struct {
	PrimaryFound bool         `json:"primary_found" doc:"whether a primary answered"`
	Controllers  []Controller `json:"controllers" doc:"those in this server's configuration"`
}

// Controller is the condition of one controller.
type Controller struct {
	Address   string `json:"address" doc:"host:port"`
	Responds  bool   `json:"responds"`
	Condition string `json:"condition" doc:"a text for users, such as 'running, but has found no primary'"`
}
