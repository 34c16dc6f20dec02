package tunnel

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

const (
	maxLinkPorts     = 8
	firstLinkPort    = 1024
	greetingWithin   = 2 * time.Second
	maxGreetingBytes = 64
	// The listener may still be starting. Waiting for it here saves the client's round trips.
	listenerWithin = 2 * time.Second
	listenerEvery  = 25 * time.Millisecond
)

type linkRequest struct {
	host, greeting string
	ports          []string
}

func parseLinkRequest(text string) (linkRequest, error) {
	words := strings.Split(text, " ")
	if len(words) != 3 {
		return linkRequest{}, Denied("a link needs a host, a name and ports")
	}
	request := linkRequest{words[0], "xce-link " + words[1], strings.Split(words[2], ",")}
	for _, port := range request.ports {
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil || number < firstLinkPort || len(request.ports) > maxLinkPorts {
			return request, Denied(fmt.Sprintf("a link has at most %d ports, from %d on",
				maxLinkPorts, firstLinkPort))
		}
	}
	return request, nil
}

// dialLink sends nothing to a listener that has not named itself as the requested link.
func (r *Relay) dialLink(ctx context.Context, text string) (*net.TCPConn, error) {
	request, err := parseLinkRequest(text)
	if err != nil {
		return nil, err
	}
	hosts, err := r.hosts.all(request.host)
	if err != nil {
		return nil, err
	}
	address := hosts[request.host]
	if address == "" {
		return nil, fmt.Errorf("%.300q is not a host of this cluster", request.host)
	}
	for until := time.Now().Add(listenerWithin); ctx.Err() == nil && time.Now().Before(until); {
		for _, port := range request.ports {
			conn, err := dial(ctx, net.JoinHostPort(address, port))
			if timeout, ok := err.(net.Error); ok && timeout.Timeout() {
				return nil, fmt.Errorf("the API server gets no answer from port %s of host %s",
					port, request.host)
			}
			if err == nil && greets(conn, request.greeting) {
				return conn, nil
			}
		}
		time.Sleep(listenerEvery)
	}
	return nil, fmt.Errorf("the API server finds no listener for this command on host %s",
		request.host)
}

// greets closes the connection if it does not.
func greets(conn net.Conn, greeting string) bool {
	_ = conn.SetReadDeadline(time.Now().Add(greetingWithin))
	if line, err := ReadLine(conn, maxGreetingBytes); err != nil || line != greeting {
		_ = conn.Close()
		return false
	}
	_ = conn.SetReadDeadline(time.Time{})
	return true
}
