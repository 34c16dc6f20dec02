package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestClientsThatHaveConnectedAreAnsweredAtShutdown(t *testing.T) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	mustSucceed(t, err)
	server := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: time.Minute}
	d := newDrainer(server, listener)
	var clients []net.Conn
	for range 3 {
		client, err := net.Dial("tcp", listener.Addr().String())
		mustSucceed(t, err)
		clients = append(clients, client)
	}
	mustSucceed(t, d.SetDeadline(time.Now())) // so that shutdown finds them in the kernel's queue
	stopped := make(chan error, 1)
	go func() { stopped <- d.shutdown(context.Background(), server) }()
	if err := server.Serve(d); !errors.Is(err, net.ErrClosed) {
		t.Fatalf("the server ended with %v", err)
	}
	for _, client := range clients {
		_, err := io.WriteString(client, "GET / HTTP/1.1\r\nHost: xce\r\n\r\n")
		mustSucceed(t, err)
		answer, err := http.ReadResponse(bufio.NewReader(client), nil)
		mustSucceed(t, err)
		mustSucceed(t, errors.Join(answer.Body.Close(), client.Close()))
		if answer.StatusCode != http.StatusNotFound {
			t.Errorf("status %d", answer.StatusCode)
		}
	}
	mustSucceed(t, <-stopped)
}
