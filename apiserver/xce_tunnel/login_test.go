package main

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestATokenGoesOnlyOverHTTPSOrLoopback(t *testing.T) {
	for typed, want := range map[string]string{
		"xce.example.org": "https://xce.example.org", "https://a:9980/": "https://a:9980",
		"http://127.0.0.1:9980": "http://127.0.0.1:9980", "http://xce.example.org": "",
		"ftp://localhost": "", "https://": "", "https://a/#token=b": "", "https://ann:pw@a": "",
	} {
		got, err := serverOf(typed)
		require.Equal(t, want, got, typed)
		require.Equal(t, want == "", err != nil, typed)
	}
}

func TestReadsATokenAsEditorsSaveIt(t *testing.T) {
	for _, text := range []string{"a.b.c", "a.b.c\r\n", "\n  a.b.c \n", "\uFEFFa.b.c\n"} {
		token, err := tokenIn(strings.NewReader(text))
		require.NoError(t, err)
		require.Equal(t, "a.b.c", token)
	}
	for _, text := range []string{"", "password\n", "a\x00.\x00b\x00.\x00c\x00"} {
		_, err := tokenIn(strings.NewReader(text))
		require.ErrorContains(t, err, "no token")
	}
}

func TestSignOnTakesOnlyTheTokenThatComesWithItsSecret(t *testing.T) {
	token, err := signOn("https://xce.example.org", func(address string) {
		_, command, _ := strings.Cut(address, "?command=")
		port, secret, _ := strings.Cut(command, "-")
		post := func(secret, token string) int {
			response, err := http.PostForm("http://127.0.0.1:"+port,
				url.Values{"secret": {secret}, "token": {token}})
			require.NoError(t, err)
			defer response.Body.Close()
			return response.StatusCode
		}
		require.Equal(t, http.StatusBadRequest, post("guess", "x.y.z"))
		require.Equal(t, http.StatusOK, post(secret, "a.b.c"))
	})
	require.NoError(t, err)
	require.Equal(t, "a.b.c", token)
}

func TestTheNextConnectionGoesToAnotherAddress(t *testing.T) {
	first, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer first.Close()
	_, port, _ := net.SplitHostPort(first.Addr().String())
	second, err := net.Listen("tcp", "127.0.0.3:"+port)
	require.NoError(t, err)
	defer second.Close()
	servers := newRotation()
	servers.lookUp = func(context.Context, string) ([]string, error) {
		return []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}, nil // the second refuses
	}
	var last string
	for range 20 {
		conn, err := servers.dial(t.Context(), "tcp", "xce:"+port)
		require.NoError(t, err)
		require.NotEqual(t, last, conn.RemoteAddr().String())
		last = conn.RemoteAddr().String()
		require.NoError(t, conn.Close())
	}
}
