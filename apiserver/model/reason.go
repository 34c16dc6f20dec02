package model

// Retry classes: whether a failed request may succeed when it is sent again.
const (
	RetryNever = "never"
	RetrySoon  = "soon"
	RetryLater = "later"
	RetryCheck = "check"
)

// ReasonOpIDReused is the code of a refusal because the operation's key was used for another request.
const ReasonOpIDReused = "operation_id_reused"

// Reason is the cause of an error, from libxce's table of codes. Its JSON is that of xcecli_error_json.
type Reason struct {
	Code       string            `json:"reason_code"` // "": none
	Arguments  map[string]string `json:"reason_arguments"`
	RetryClass string            `json:"retry_class"`
	HTTPStatus int               `json:"http_status"` // 0: the error's status decides
}

// GenericReasons has the reasons of the errors that the apiserver makes itself, by the name of their status. A test of package backend
// compares them with libxce's.
var GenericReasons = map[string]Reason{
	"E_XCE_NOT_READY":       {Code: "generic_not_ready", RetryClass: RetrySoon},
	"E_XCE_OUTCOME_UNKNOWN": {Code: "generic_outcome_unknown", RetryClass: RetryCheck},
	"E_XCE_DUP_JOB":         {Code: "generic_dup_job", RetryClass: RetryNever},
	"E_XCE_AUTH":            {Code: "generic_auth", RetryClass: RetryNever},
	"E_XCE_PERM":            {Code: "generic_perm", RetryClass: RetryNever},
	"E_XCE_INVALID":         {Code: "generic_invalid", RetryClass: RetryNever},
	"E_XCE_NOENT":           {Code: "generic_noent", RetryClass: RetryNever},
	"E_XCE_STALE":           {Code: "generic_stale", RetryClass: RetryLater},
	"E_XCE_BUSY":            {Code: "generic_busy", RetryClass: RetryLater},
	"ECANCELED":             {Code: "generic_cancelled", RetryClass: RetryLater},
}
