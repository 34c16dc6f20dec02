package tunnel

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/yamux"

	"xce.example/apiserver/model"
)

const (
	windowBytes   = 1 << 20
	clientSilence = 30 * time.Second
	requestWithin = 10 * time.Second
	dialWithin    = 3 * time.Second
	lastWordsFor  = 2 * time.Second // of a peer, after the client has closed the stream
)

// Cluster is what a Relay needs of its API server.
type Cluster struct {
	Ask       Ask
	Peers     []string               // the controllers in the server's own settings
	Authority func() ([]byte, error) // the trusted certificates, in PEM
	// Certify signs a public key for a user. Both texts are PEM.
	Certify func(person *model.Person, publicKey string) (string, error)
	HomeOf  func(user string) string // "": unknown
}

// Relay is the API server's end of all sessions.
type Relay struct {
	cluster            Cluster
	controllers, hosts *directory
	quotas             quotas
}

// NewRelay asks the cluster nothing yet.
func NewRelay(cluster Cluster, limits Limits) *Relay {
	return &Relay{cluster: cluster, controllers: controllersOf(cluster.Ask),
		hosts: hostsOf(cluster.Ask), quotas: quotas{Limits: limits, users: map[string]*quota{}}}
}

// Streams returns the number of streams that are open.
func (r *Relay) Streams() int {
	r.quotas.mu.Lock()
	defer r.quotas.mu.Unlock()
	return r.quotas.streams
}

// Serve runs a session until the connection or the context ends, and then ends its streams. It also
// ends if hasAccess is false when a stream is opened.
func (r *Relay) Serve(ctx context.Context, conn net.Conn, person *model.Person, hasAccess func() bool) {
	session, _ := yamux.Server(conn, SessionConfig(windowBytes, clientSilence)) // a valid config
	own, leave := r.quotas.enter(person.User)
	defer leave()
	var streams sync.WaitGroup
	defer streams.Wait()
	ctx, end := context.WithCancel(ctx)
	defer end()
	context.AfterFunc(ctx, func() { _ = session.Close() })
	for {
		stream, err := session.AcceptStream()
		if err != nil || !hasAccess() {
			return
		}
		giveBack, refusal := r.quotas.take(own)
		if giveBack == nil {
			return
		}
		streams.Go(func() {
			defer giveBack()
			if refusal != nil {
				answerOnly(stream, "", refusal)
				return
			}
			r.serveStream(ctx, stream, person, own)
		})
	}
}

// answerOnly returns when the client has closed the stream.
func answerOnly(stream net.Conn, text string, err error) {
	_, _ = stream.Write(Answer(text, err))
	_ = stream.Close()
	_, _ = io.Copy(io.Discard, stream)
}

func (r *Relay) serveStream(ctx context.Context, stream net.Conn, person *model.Person, own *quota) {
	_ = stream.SetReadDeadline(time.Now().Add(requestWithin))
	request, err := ReadLine(stream, MaxRequestBytes)
	_ = stream.SetReadDeadline(time.Time{})
	var text string
	var peer *net.TCPConn
	switch kind, rest, _ := strings.Cut(request, " "); {
	case err != nil:
	case kind == AskSettings:
		text, err = r.settings(person)
	case kind == AskCertify:
		text, err = r.certify(person, rest)
	case kind == AskController:
		peer, err = r.dialController(ctx, rest)
	case kind == AskLink:
		peer, err = r.dialLink(ctx, rest)
	default:
		err = Denied(fmt.Sprintf("the API server does not know the request %.20q", kind))
	}
	if peer == nil {
		answerOnly(stream, text, err)
		return
	}
	defer peer.Close()
	defer context.AfterFunc(ctx, func() { _ = peer.Close() })()
	_, _ = stream.Write(Answer("", nil)) // a failure ends the copies too
	var toClient sync.WaitGroup
	toClient.Go(func() {
		Pass(pacedWriter{stream, ctx, own.bytes}, peer, func() { _ = peer.Close() })
		_ = stream.Close()
	})
	Pass(pacedWriter{peer, ctx, own.bytes}, stream, func() {})
	_ = peer.CloseWrite()
	_ = peer.SetReadDeadline(time.Now().Add(lastWordsFor))
	toClient.Wait()
}

func (r *Relay) settings(person *model.Person) (string, error) {
	authority, err := r.cluster.Authority()
	if err != nil {
		return "", err
	}
	controllers := r.cluster.Peers
	if members, _ := r.controllers.all(""); len(members) > 0 {
		controllers = slices.Sorted(maps.Keys(members))
	}
	text, err := json.Marshal(Settings{Authority: string(authority), Controllers: controllers,
		User: person.User, UID: person.UID, Home: r.cluster.HomeOf(person.User),
		TokenID: person.Token.ID, Expires: person.Token.Expires})
	return string(text), err
}

func (r *Relay) certify(person *model.Person, encoded string) (string, error) {
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return "", Denied("the public key is not in base64")
	}
	chain, err := r.cluster.Certify(person, string(key))
	if err != nil {
		return "", Denied("the API server cannot sign a certificate: " + err.Error())
	}
	return base64.StdEncoding.EncodeToString([]byte(chain)), nil
}

func dial(ctx context.Context, address string) (*net.TCPConn, error) {
	conn, err := (&net.Dialer{Timeout: dialWithin}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return conn.(*net.TCPConn), nil
}

// A controller that was removed must not keep the client from the others, so no refusal is final.
func (r *Relay) dialController(ctx context.Context, address string) (*net.TCPConn, error) {
	if !slices.Contains(r.cluster.Peers, address) {
		if members, _ := r.controllers.all(address); members[address] == "" {
			return nil, fmt.Errorf("%.300q is not a controller of this cluster", address)
		}
	}
	return dial(ctx, address)
}
