package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompactingKeepsLiteralsAndLines(t *testing.T) {
	for source, want := range map[string]string{
		"  // note\n/**\n * Text.\n */\n  f(a, b); // note\n": "\n\n\n\nf(a,b);\n",
		`const a = (/** @type {T} */ b) => b ? - -1 : 2;`:     `const a=(b)=>b?- -1 :2;`,
		`f("a, \" // b: ", c)`:                                `f("a, \" // b: ",c)`,
		"f(`a, ${b ? c : d}: `, e)":                           "f(`a, ${b ? c : d}: `,e)",
		"f(a, `${b ? `c, d` : e}, `, g)":                      "f(a,`${b ? `c, d` : e}, `, g)",
		`f(a, /", /, 'b, c')`:                                 `f(a,/", /, 'b, c')`,
		".a :is(b, c) > * {\n  top: calc(1px + 2px);\n}":      ".a :is(b,c)>*{\ntop:calc(1px + 2px);\n}",
	} {
		require.Equal(t, want, string(compact([]byte(source))))
	}
}

func TestAServedScriptHasTheLinesOfItsSource(t *testing.T) {
	for _, name := range []string{"timeline.js", "lanes.js", "dashboard.css"} {
		source, err := files.ReadFile(name)
		require.NoError(t, err)
		served := get("/assets/" + name).Body.String()
		require.Less(t, len(served), len(source), name)
		require.Equal(t, strings.Count(string(source), "\n"), strings.Count(served, "\n"), name)
	}
}

func TestAMinifiedLibraryIsServedUnchanged(t *testing.T) {
	source, err := files.ReadFile("uPlot.iife.min.js")
	require.NoError(t, err)
	require.Equal(t, string(source), get("/assets/uPlot.iife.min.js").Body.String())
}
