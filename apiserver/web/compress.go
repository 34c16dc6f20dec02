package web

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// compressed holds the files in gzip's format, by name.
var compressed = sync.OnceValue(func() map[string][]byte {
	all := map[string][]byte{}
	// The files are in the binary and the output is in memory, so nothing here can fail.
	entries, _ := files.ReadDir(".")
	for _, entry := range entries {
		content, _ := files.ReadFile(entry.Name())
		var packed bytes.Buffer
		writer, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
		_, _ = writer.Write(content)
		_ = writer.Close()
		all[entry.Name()] = packed.Bytes()
	}
	return all
})

// serveCompressed answers with the compressed file, if there is one and the client accepts it.
func serveCompressed(w http.ResponseWriter, r *http.Request, name string) bool {
	w.Header().Add("Vary", "Accept-Encoding")
	accepted := strings.Split(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",")
	content, found := compressed()[name]
	if !found || !slices.Contains(accepted, "gzip") {
		return false
	}
	w.Header().Set("Content-Encoding", "gzip")
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	return true
}
