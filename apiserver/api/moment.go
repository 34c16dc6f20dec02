package api

import (
	"encoding/json"
	"time"

	"xce.example/apiserver/model"
)

// momentOf reads a time as the command line does, but in UTC unless the text has a time zone. It
// returns the time in RFC 3339, or "" for an empty text. name is the parameter, for the error.
func (s *Server) momentOf(name, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	// Programs use such times for "no bound", and the library reads only the years 1970 to 9999.
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		if at.UTC().Year() > 9999 {
			text = "9999-12-31T23:59:59Z"
		} else if at.Unix() < 0 {
			text = "1970-01-01T00:00:00Z"
		}
	}
	parsed, err := s.backend.ParseTime(text)
	if err != nil {
		return "", model.Invalid("%s=%s: expected a time such as 2026-01-31T08:00:00Z, a date, "+
			"today, yesterday, or an age such as 24h or 7d", name, text)
	}
	var answer struct {
		Time string `json:"time"`
	}
	err = json.Unmarshal(parsed, &answer)
	return answer.Time, err
}
