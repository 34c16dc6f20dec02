package web

import (
	"maps"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func get(path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, httptest.NewRequest("GET", path, nil))
	return w
}

// sentBytes returns the size of a file as a browser receives it.
func sentBytes(t *testing.T, name string) int {
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/assets/"+name, nil)
	r.Header.Set("Accept-Encoding", "gzip, br")
	Handler().ServeHTTP(w, r)
	require.Equal(t, "gzip", w.Header().Get("Content-Encoding"), name)
	return w.Body.Len()
}

func TestThePageAndWhatItNeeds(t *testing.T) {
	for path, kind := range map[string]string{"/": "text/html", "/assets/dashboard.js": "javascript", "/assets/dashboard.css": "text/css"} {
		w := get(path)
		require.Equal(t, 200, w.Code, path)
		require.Contains(t, w.Header().Get("Content-Type"), kind, path)
		require.NotEmpty(t, w.Body.String(), path)
	}
	for _, path := range []string{"/assets/web.go", "/assets/../web.go", "/assets/x"} {
		require.Contains(t, []int{400, 404}, get(path).Code, path)
	}
}

// The content security policy allows no inline script or style, and text from users must never become markup.
func TestNothingInlineAndNoMarkupFromText(t *testing.T) {
	page := get("/").Body.String()
	for _, bad := range []string{"style=", "onclick", "onload", "<style", "http://", "https://"} {
		require.NotContains(t, page, bad)
	}
	scripts, err := files.ReadDir(".")
	require.NoError(t, err)
	total := 0
	for _, file := range scripts {
		text := get("/assets/" + file.Name()).Body.String()
		total += sentBytes(t, file.Name())
		text = strings.TrimPrefix(text, "/*! https://github.com/leeoniya/uPlot") // a comment
		if file.Name() == "preact.js" {
			continue // it writes markup only for dangerouslySetInnerHTML, which no other file may name
		}
		for _, bad := range []string{"innerHTML", "InnerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "https://"} {
			require.NotContains(t, text, bad, file.Name())
		}
	}
	require.Less(t, total, 140_000, "bytes of all files")
	loaded := map[string]bool{}
	require.Less(t, loadWithImports(t, page, loaded), 100_000, "bytes that the page loads")
	for _, file := range scripts {
		if name := file.Name(); name != "index.html" && !loaded[name] {
			require.Less(t, loadWithImports(t, `"/assets/`+name+`"`, maps.Clone(loaded)), 15_000, "bytes that %s adds when it is opened", name)
		}
	}
}

var imported = regexp.MustCompile(`(?:"/assets/|(?:from|import) "\./)([\w.]+)"`)

// loadWithImports returns the size of the files that the text needs at once, apart from loaded ones.
func loadWithImports(t *testing.T, text string, loaded map[string]bool) (bytes int) {
	for _, match := range imported.FindAllStringSubmatch(text, -1) {
		if name := match[1]; !loaded[name] {
			loaded[name] = true
			file := get("/assets/" + name)
			require.Equal(t, 200, file.Code, name)
			bytes += sentBytes(t, name) + loadWithImports(t, file.Body.String(), loaded)
		}
	}
	return bytes
}
