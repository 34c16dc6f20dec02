package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"xce.example/apiserver/model"
)

// The memory for the bodies of requests and answers. Both budgets grow with a larger body limit.
const (
	transitBytes = 128 << 20 // being received, waiting to be decoded, or being sent
	// Decoded JSON can take about 30 times the memory of its text.
	decodedBytes   = 8 << 20
	decodePatience = 10 * time.Second

	bodyPieceBytes   = 32 << 10 // charged at a time, if the length is not announced
	smallAnswerBytes = 32 << 10 // the number of places bounds these
)

// meteredWriter charges an answer to its caller while the client has not read it.
type meteredWriter struct {
	*recorder
	server *Server
	caller string
	begin  func() // called before each write
}

func (w meteredWriter) Write(data []byte) (int, error) {
	w.begin()
	if size := min(int64(len(data)), w.server.transit.total/8); size > smallAnswerBytes {
		if !w.server.transit.take(w.caller, size) {
			w.server.metrics.refused.WithLabelValues("bytes").Inc()
			panic(http.ErrAbortHandler) // the status has been chosen, so only the connection can fail
		}
		defer w.server.transit.giveBack(w.caller, size)
	}
	return w.recorder.Write(data)
}

// serveWithinBudget receives the whole body before its turn to be decoded, so that a slow client
// delays nobody. The turn ends when the answer begins.
func (s *Server) serveWithinBudget(next http.Handler, w *recorder, r *http.Request) {
	caller := callerOf(r)
	size, problem := s.receive(caller, r)
	defer s.transit.giveBack(caller, size)
	if problem == nil && size > 0 {
		problem = s.awaitDecoding(r.Context(), caller, size)
	}
	if problem != nil {
		problem.write(w)
		return
	}
	endTurn := sync.OnceFunc(func() { s.decoded.giveBack(caller, size) })
	defer endTurn()
	next.ServeHTTP(meteredWriter{w, s, caller, endTurn}, r)
}

// receive replaces the request's body with a copy in memory, and returns what it has charged for it.
// The copy ends one byte past the limit, for which each route has its own refusal.
func (s *Server) receive(caller string, r *http.Request) (charged int64, _ *Problem) {
	most, piece := s.options.BodyBytes+1, int64(bodyPieceBytes)
	if r.ContentLength >= 0 {
		most = min(most, r.ContentLength)
		piece = most
	}
	if model.PersonOf(r.Context()) == nil { // no route with a body is open to strangers
		most = 0
	}
	var pieces []io.Reader
	for charged < most {
		size := min(piece, most-charged)
		if !s.transit.take(caller, size) {
			return charged, s.busy(r.Context(), "bytes", "too many bytes of your requests and "+
				"answers are in transit; send fewer at once")
		}
		charged += size
		var data bytes.Buffer
		data.Grow(int(size) + bytes.MinRead)
		_, err := io.CopyN(&data, r.Body, size)
		pieces = append(pieces, &data)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return charged, newProblem(http.StatusBadRequest, "E_XCE_INVALID",
				"cannot read the request body: "+err.Error(), requestID(r.Context()))
		}
	}
	r.Body = io.NopCloser(io.MultiReader(pieces...))
	return charged, nil
}

func (s *Server) awaitDecoding(ctx context.Context, caller string, size int64) *Problem {
	limited, cancel := context.WithTimeout(ctx, decodePatience)
	defer cancel()
	if s.decoded.await(limited, caller, size) {
		return nil
	}
	return s.busy(ctx, "bytes", "too many large requests are in progress; send fewer at once")
}
