package main

import (
	"cmp"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"
)

const signOnWithin = 10 * time.Minute

func showInBrowser(address string) {
	fmt.Fprintf(os.Stderr, "Sign in with a browser on this machine:\n  %s\n", address)
	_ = exec.Command(cmp.Or(os.Getenv("BROWSER"), "xdg-open"), address).Start() // else the user does
}

// signOn has the browser bring a token to a port on loopback, as in RFC 8252. The server's part is
// apiserver/auth/command_login.go.
func signOn(server string, show func(address string)) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	secret, tokens := rand.Text(), make(chan string, 1) // keeps others from bringing their token
	receive := func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, 2*maxTokenBytes)
		token, err := tokenIn(strings.NewReader(r.PostFormValue("token")))
		if err != nil || subtle.ConstantTimeCompare([]byte(r.PostFormValue("secret")), []byte(secret)) != 1 {
			http.Error(w, "This page is not from the running 'xce login'.", http.StatusBadRequest)
			return
		}
		const done = "You can close this page, and return to the terminal.\n"
		w.Header().Set("Content-Length", fmt.Sprint(len(done)))
		_, _ = fmt.Fprint(w, done)
		_ = http.NewResponseController(w).Flush()
		select {
		case tokens <- token:
		default:
		}
	}
	local := &http.Server{Handler: http.HandlerFunc(receive), ReadTimeout: sessionWithin}
	go func() { _ = local.Serve(listener) }() // until it is closed
	defer local.Close()
	show(fmt.Sprintf("%s/auth/login?command=%d-%s", server, listener.Addr().(*net.TCPAddr).Port, secret))
	select {
	case token := <-tokens:
		return token, nil
	case <-time.After(signOnWithin):
		return "", errors.New("nobody has signed in within 10 minutes; without a browser on this " +
			"machine, use --token-file")
	}
}
