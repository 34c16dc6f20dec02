package tunnel

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// Whatever a client asks for, a link has only permitted ports, and a refusal is one line.
func FuzzLinkRequest(f *testing.F) {
	for _, seed := range []string{"n1 7 61000,61127", "n1 7 1023", "n1 7 +2000", "n1  ", "n1 7\n 2000,"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		request, err := parseLinkRequest(text)
		if err != nil {
			answer := bytes.NewReader(Answer("", err))
			line, err := ReadLine(answer, MaxRequestBytes)
			require.NoError(t, err)
			require.Zero(t, answer.Len())
			_, err = ParseAnswer(line)
			require.ErrorAs(t, err, new(Denied))
			return
		}
		require.LessOrEqual(t, len(request.ports), maxLinkPorts)
		for _, port := range request.ports {
			number, err := strconv.Atoi(port)
			require.NoError(t, err)
			require.True(t, firstLinkPort <= number && number < 1<<16, port)
		}
	})
}
