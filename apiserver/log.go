package main

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	linesKept = 4096 // that wait for a reader
	syncFor   = time.Second
)

// lineWriter writes on a goroutine of its own. When nobody reads what comes out, lines are left out and counted: a log must not stop the server.
type lineWriter struct {
	out     io.Writer
	lines   chan lineOrMark
	leftOut atomic.Int64
}

type lineOrMark struct {
	line []byte
	mark chan<- struct{} // closed when all before it is written
}

func newLineWriter(out io.Writer) *lineWriter {
	w := &lineWriter{out: out, lines: make(chan lineOrMark, linesKept)}
	go w.run()
	return w
}

func (w *lineWriter) run() {
	for next := range w.lines {
		if next.mark != nil {
			close(next.mark)
			continue
		}
		if n := w.leftOut.Swap(0); n > 0 {
			_, _ = fmt.Fprintf(w.out, "%s\twarn\t%d log lines were dropped because the log "+
				"was not being read\n", time.Now().Format("2006-01-02T15:04:05.000Z0700"), n)
		}
		_, _ = w.out.Write(next.line) // an error could be told to nobody
	}
}

// Write never waits.
func (w *lineWriter) Write(line []byte) (int, error) {
	select {
	case w.lines <- lineOrMark{line: escapeControls(line)}:
	default:
		w.leftOut.Add(1)
	}
	return len(line), nil
}

// escapeControls copies a line. It writes the characters that could mislead a terminal or its reader
// as JSON does.
func escapeControls(line []byte) []byte {
	escaped := make([]byte, 0, len(line))
	for _, c := range string(line) {
		if c != '\t' && c != '\n' && unicode.In(c, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			escaped = fmt.Appendf(escaped, `\u%04x`, c)
		} else {
			escaped = utf8.AppendRune(escaped, c)
		}
	}
	return escaped
}

// Sync waits until everything is written, but not for long.
func (w *lineWriter) Sync() error {
	mark := make(chan struct{})
	limit := time.After(syncFor)
	select {
	case w.lines <- lineOrMark{mark: mark}:
	case <-limit:
		return nil
	}
	select {
	case <-mark:
	case <-limit:
	}
	return nil
}
