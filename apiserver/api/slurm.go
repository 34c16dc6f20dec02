package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"go.uber.org/zap"

	"xce.example/apiserver/model"
)

// SlurmBackend answers requests to Slurm's REST API, whose routes and documents are in slurm/rest.
// This package adds authentication, limits, streaming and retries.
type SlurmBackend interface {
	Slurm(ctx context.Context, request model.SlurmRequest) (model.SlurmAnswer, error)
	SlurmOffline(request model.SlurmRequest) model.SlurmAnswer
}

// The parts of answers that are produced at once.
const (
	maxSlurmParts         = 8
	maxSlurmPartsEachUser = 4
	slurmTurnPatience     = 5 * time.Second
)

const (
	defaultSlurmPatience = 30 * time.Second
	slurmRetryPause      = 100 * time.Millisecond
)

func (s *Server) registerSlurm(mux *http.ServeMux) {
	if s.options.Slurm == nil {
		return
	}
	mux.HandleFunc("/slurm/", s.serveSlurm)
	mux.HandleFunc("/slurmdb/", s.serveSlurm)
	describe := func(w http.ResponseWriter, r *http.Request) {
		_ = writeSlurm(w, s.options.Slurm.SlurmOffline(model.SlurmRequest{Method: http.MethodGet, Path: r.URL.Path})) // the client has gone
	}
	for _, path := range []string{"/openapi", "/openapi/{$}", "/openapi/v3", "/openapi/v3/{$}"} {
		mux.HandleFunc("GET "+path, describe)
	}
}

func isSlurmPath(path string) bool {
	return strings.HasPrefix(path, "/slurm/") || strings.HasPrefix(path, "/slurmdb/") || strings.HasPrefix(path+"/", "/openapi/")
}

// isSlurmOperation compares the end of the path. Like slurm/rest, it ignores extra slashes.
func isSlurmOperation(r *http.Request, method, name string) bool {
	return r.Method == method && strings.HasSuffix(path.Clean(r.URL.Path), "/"+name)
}

func (s *Server) serveSlurm(w http.ResponseWriter, r *http.Request) {
	request, refusal := s.slurmRequest(r)
	if refusal != nil {
		s.refuseSlurm(w, request, refusal)
		return
	}
	answer, err := s.askSlurm(r.Context(), &request)
	if err != nil {
		refusal = &slurmRefusal{http.StatusBadGateway, err.Error()}
		if request.InDoubt {
			refusal.status = http.StatusGatewayTimeout
		}
		s.refuseSlurm(w, request, refusal)
		return
	}
	if request.InDoubt && answer.Status >= http.StatusBadRequest {
		answer.Status = http.StatusGatewayTimeout // any other status would mean "not applied"
	}
	for err = writeSlurm(w, answer); err == nil && answer.Cursor != ""; _, err = w.Write(answer.Text) {
		request.Cursor = answer.Cursor
		if answer, err = s.askSlurm(r.Context(), &request); err != nil || answer.Status != http.StatusOK {
			s.log.Warn("cannot complete a list of jobs", zap.Error(err), zap.ByteString("answer", answer.Text), zap.String("request_id", requestID(r.Context())))
			panic(http.ErrAbortHandler) // the client must not take the parts so far for the whole list
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(s.options.AnswerWithin)) // not every writer has one
	}
}

// slurmRequest reads a request. The result names the route even if the request is refused.
func (s *Server) slurmRequest(r *http.Request) (model.SlurmRequest, *slurmRefusal) {
	request := model.SlurmRequest{Method: r.Method, Path: r.URL.Path, Query: map[string]string{}}
	request.Client, _, _ = net.SplitHostPort(r.RemoteAddr)
	if refusal := s.checkSlurmToken(r); refusal != nil {
		return request, refusal
	}
	person, refusal := slurmCaller(r)
	if refusal != nil {
		return request, refusal
	}
	request.User, request.UID, request.GID = person.User, person.UID, person.GID
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return request, &slurmRefusal{http.StatusBadRequest, "invalid query: " + err.Error()}
	}
	if r.Method != http.MethodGet {
		if refusal = s.readSlurmWrite(r, &request); refusal != nil {
			return request, refusal
		}
	}
	if r.Method == http.MethodPost {
		request.Body, refusal = readSlurmBody(r, s.options.BodyBytes)
	} else {
		query, refusal = s.slurmParameters(r, query)
	}
	for name, values := range query {
		request.Query[name] = strings.Join(values, ",")
		if strings.Contains(request.Query[name], "\x00") {
			return request, &slurmRefusal{http.StatusBadRequest, fmt.Sprintf("the parameter %.100q must not contain a zero byte", name)}
		}
	}
	return request, refusal
}

// slurmParameters returns the parameters of the body if it has any, and otherwise those of the URL.
func (s *Server) slurmParameters(r *http.Request, inURL url.Values) (url.Values, *slurmRefusal) {
	body, refusal := readSlurmBody(r, min(s.options.BodyBytes, maxSlurmParameterBytes))
	if refusal != nil {
		return nil, refusal
	}
	inBody, err := slurmBodyParameters(r.Header.Get("Content-Type"), body)
	// Null and an empty list count as unset, except where that would cancel more jobs.
	if !isSlurmOperation(r, http.MethodDelete, "jobs") {
		maps.DeleteFunc(inBody, func(_ string, values []string) bool { return len(values) == 0 })
	}
	switch {
	case err != nil:
		return nil, &slurmRefusal{http.StatusBadRequest, "invalid parameters in the request body: " + err.Error()}
	case len(inBody) == 0:
		return inURL, nil
	case len(inURL) != 0:
		return nil, &slurmRefusal{http.StatusBadRequest, "specify the parameters either in the URL or in the body, not in both"}
	}
	return inBody, nil
}

// readSlurmWrite checks that the caller's token may make changes, and adds the key.
func (s *Server) readSlurmWrite(r *http.Request, request *model.SlurmRequest) *slurmRefusal {
	if p := s.lacks(r.Context(), changing); p != nil {
		return &slurmRefusal{p.Status, p.Detail}
	}
	if isSlurmOperation(r, http.MethodPost, "job/submit") {
		if _, err := ownerOf(r.Context(), ""); err != nil {
			p := problemOf(r.Context(), err, true)
			return &slurmRefusal{p.Status, p.Detail}
		}
	}
	var err error
	if request.Key, err = parseIdempotencyKey(r.Header.Get("Idempotency-Key")); err != nil {
		return &slurmRefusal{http.StatusBadRequest, err.Error()}
	}
	if request.Key == "" {
		request.Key = "slurm-" + newID() // for this server's own repetitions
	}
	return nil
}

func readSlurmBody(r *http.Request, maxBytes int64) ([]byte, *slurmRefusal) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBytes+1))
	if int64(len(body)) > maxBytes {
		return nil, &slurmRefusal{http.StatusRequestEntityTooLarge, fmt.Sprintf("the request body is too large: the limit is %d bytes", maxBytes)}
	}
	if err != nil {
		return nil, &slurmRefusal{http.StatusBadRequest, "cannot read the request body: " + err.Error()}
	}
	return body, nil
}

// askSlurm gets the next part of an answer, and repeats the request while the cluster is unavailable.
// Slurm's clients have no key with which they could do that safely.
func (s *Server) askSlurm(ctx context.Context, request *model.SlurmRequest) (answer model.SlurmAnswer, err error) {
	s.repeatSlurm(ctx, func() bool {
		err = s.slurmParts.run(ctx, func() (err error) {
			answer, err = s.options.Slurm.Slurm(ctx, *request)
			return err
		})
		again := err == nil && answer.Status == http.StatusServiceUnavailable // the scheduler, too, has to find a new primary
		if e := (*model.Error)(nil); errors.As(err, &e) {
			unknown := e.Status == model.StatusOutcomeUnknown || e.Outcome == model.Maybe
			request.InDoubt = request.InDoubt || unknown
			again = unknown || e.Unreachable()
		}
		return again
	})
	return answer, err
}

// repeatSlurm calls attempt until it returns false, or the request has waited long enough.
func (s *Server) repeatSlurm(ctx context.Context, attempt func() (again bool)) {
	giveUp := time.NewTimer(s.options.SlurmPatience)
	defer giveUp.Stop()
	for attempt() {
		select {
		case <-time.After(slurmRetryPause):
		case <-giveUp.C:
			return
		case <-ctx.Done():
			return
		case <-s.ended:
			return
		}
	}
}

func (s *Server) refuseSlurm(w http.ResponseWriter, request model.SlurmRequest, refusal *slurmRefusal) {
	if refusal.status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, refusal.text, refusal.status)
		return
	}
	request.RefusalStatus, request.Refusal, request.Body = refusal.status, refusal.text, nil
	_ = writeSlurm(w, s.options.Slurm.SlurmOffline(request)) // the client has gone
}

// writeSlurm sends the header and the first part of an answer.
func writeSlurm(w http.ResponseWriter, answer model.SlurmAnswer) error {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if answer.IsJSON {
		w.Header().Set("Content-Type", "application/json")
	}
	w.Header().Set("Cache-Control", noStore)
	w.WriteHeader(answer.Status)
	_, err := w.Write(answer.Text)
	return err
}
