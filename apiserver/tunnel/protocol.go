// Package tunnel passes bytes between a machine outside the cluster and a controller, or a process
// on a host that awaits them. XCE's own TLS is inside, so the API server cannot read them.
//
// A session is a WebSocket at Path that carries yamux streams. The client opens each stream, and
// sends a line with one of these requests:
//
//	settings                 the answer has Settings, in JSON
//	certify KEY              the answer has certificates for this public key; both are base64 of PEM
//	controller HOST:PORT     then bytes pass
//	link HOST NAME PORT,...  likewise, to the first listener there that greets with "xce-link NAME"
//
// The answer is a line too: "ok TEXT", "retry REASON" or "denied REASON". The client's end is
// model/tunnel/, behind the program xce_tunnel.
package tunnel

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/hashicorp/yamux"
)

// Path is the route of sessions.
const Path = "/api/v1/tunnel"

// The first words of requests.
const (
	AskSettings   = "settings"
	AskCertify    = "certify"
	AskController = "controller"
	AskLink       = "link"
)

// MaxRequestBytes bounds the line of a request.
const MaxRequestBytes = 1024

// Settings is what a machine needs to know of the cluster, and of its user there.
type Settings struct {
	Authority   string    `json:"authority"` // PEM
	Controllers []string  `json:"controllers"`
	User        string    `json:"user"`
	UID         uint32    `json:"uid"`
	Home        string    `json:"home"` // empty if the API server's machine does not know the user
	TokenID     string    `json:"token_id"`
	Expires     time.Time `json:"expires"` // of the token
}

// Denied is a refusal that a repetition would not change.
type Denied string

func (d Denied) Error() string { return string(d) }

// Answer returns the line that reports this result.
func Answer(text string, err error) []byte {
	word := "ok"
	if errors.As(err, new(Denied)) {
		word, text = "denied", err.Error()
	} else if err != nil {
		word, text = "retry", err.Error()
	}
	return []byte(word + " " + strings.ReplaceAll(text, "\n", " ") + "\n")
}

// ParseAnswer is the reverse of Answer.
func ParseAnswer(line string) (string, error) {
	switch word, text, _ := strings.Cut(line, " "); word {
	case "ok":
		return text, nil
	case "denied":
		return "", Denied(text)
	default:
		return "", errors.New(text)
	}
}

// ReadLine returns a line without its end, and reads no byte behind it.
func ReadLine(from io.Reader, maxBytes int) (string, error) {
	var line []byte
	for next := make([]byte, 1); len(line) <= maxBytes; line = append(line, next[0]) {
		if _, err := io.ReadFull(from, next); err != nil {
			return "", err
		}
		if next[0] == '\n' {
			return string(line), nil
		}
	}
	return "", Denied(fmt.Sprintf("a line is longer than the limit of %d bytes", maxBytes))
}

// SessionConfig is for an end that buffers up to windowBytes per stream, and gives up on the other
// end after it has been silent for that long.
func SessionConfig(windowBytes uint32, silence time.Duration) *yamux.Config {
	config := yamux.DefaultConfig()
	config.MaxStreamWindowSize = windowBytes
	config.KeepAliveInterval = silence / 4
	config.ConnectionWriteTimeout = silence
	config.StreamCloseTimeout = 0 // it would discard what a slow reader has not taken yet
	config.LogOutput = io.Discard
	return config
}

// Pass copies until the end of from. If a write fails, it calls broken and discards the rest,
// because a stream is only freed when both its ends have been read.
func Pass(to io.Writer, from io.Reader, broken func()) {
	buffer := make([]byte, pieceBytes)
	// Without the wrappers, a socket would choose a smaller buffer.
	_, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, buffer)
	if err != nil {
		broken()
		_, _ = io.Copy(io.Discard, from)
	}
}

const pieceBytes = 64 << 10
