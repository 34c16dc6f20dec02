// xce_apiserver serves the REST interface and the web page of an XCE cluster.
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"os/user"
	"strconv"
	"syscall"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"xce.example/apiserver/api"
	"xce.example/apiserver/auth"
	"xce.example/apiserver/backend"
	"xce.example/apiserver/config"
	"xce.example/apiserver/events"
	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
	"xce.example/apiserver/samples"
	"xce.example/apiserver/services"
	"xce.example/apiserver/web"
	"xce.example/apiserver/workload"
)

const (
	exitFailure = 1
	exitUsage   = 2
	shutdownFor = 10 * time.Second // for requests that are under way at SIGTERM

	nameServicesFor = 10 * time.Second // at the start
)

// buildNote follows the release in --version. The release build makes it empty.
var buildNote = " (development build)"

func main() {
	if len(os.Args) > 1 && os.Args[1] == "token" {
		if err := issueToken(os.Args[2:], os.Stdout); err != nil {
			fail(exitUsage, err)
		}
		return
	}
	settings, err := config.Load(os.Args[1:], os.Getenv, backend.Version()+buildNote, os.Stdout)
	if errors.Is(err, config.ErrShown) {
		return
	}
	if err != nil {
		fail(exitUsage, err)
	}
	if settings.CheckOnly {
		if err := checkSettings(settings, os.Stdout); err != nil {
			fail(exitUsage, err)
		}
		return
	}
	log, err := newLogger(settings.LogLevel)
	if err != nil {
		fail(exitUsage, err)
	}
	code := run(settings, log)
	_ = log.Sync() // stderr may be no file
	os.Exit(code)
}

func fail(code int, err error) {
	fmt.Fprintln(os.Stderr, "xce_apiserver:", err)
	os.Exit(code)
}

func newLogger(level string) (*zap.Logger, error) {
	parsed, err := zapcore.ParseLevel(level)
	if err != nil {
		return nil, err
	}
	encoding := zap.NewProductionEncoderConfig()
	encoding.EncodeTime = zapcore.ISO8601TimeEncoder
	out := newLineWriter(os.Stderr)
	encoder := zapcore.NewConsoleEncoder(encoding)
	if stderrIsJournal() {
		encoder = journalEncoder{encoder}
	}
	return zap.New(zapcore.NewCore(encoder, out, parsed), zap.ErrorOutput(out)), nil
}

// run serves until SIGTERM or SIGINT. HTTP comes up first, so that /livez and /readyz tell how the connection to the cluster goes.
func run(settings *config.Config, log *zap.Logger) int {
	signals, restore := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer restore()
	hub := &events.Hub{}
	client, err := backend.RegisterToBackend(backendConfig(settings), hub, log)
	if err != nil {
		log.Error("invalid controller connection settings (--peers, --tls-...)", zap.Error(err))
		return exitUsage
	}
	defer client.Close()
	listener, err := net.Listen("tcp", settings.Listen)
	if err != nil {
		explainListen(log, settings.Listen, err)
		return exitFailure
	}
	options, err := apiOptions(settings, log)
	if err != nil {
		log.Error("cannot set up authentication (--auth-key)", zap.Error(err))
		return exitUsage
	}
	if options.Samples, err = samples.Open(settings.DataDir, backend.MakeDataDir); err != nil {
		log.Error("cannot open the directory for cluster statistics (--data-dir)", zap.Error(err))
		return exitFailure
	}
	work := workload.NewCollector(client.Ask, log)
	defer work.Close()
	options.Workload, options.ControllerMetrics = work.For, settings.ControllerMetrics
	options.Slurm = client
	options.Services = services.New(client.Ask, client.Change, settings.ServiceDomain, log)
	options.Tunnel = newRelay(settings, client)
	rest := api.New(client, hub, log, backend.Version(), options)
	server, serve, err := newServer(settings, rest.Handler(web.Handler()), log)
	if err != nil {
		log.Error("--https-cert, --https-key", zap.Error(err))
		return exitUsage
	}
	draining := newDrainer(server, listener.(*net.TCPListener))
	served := make(chan error, 1)
	go func() { served <- serve(draining) }()
	if err := writePort(settings.PortFile, listener.Addr()); err != nil {
		log.Error("cannot write the port file (--port-file)", zap.Error(err))
		return exitFailure
	}
	log.Info("xce_apiserver ready on "+listener.Addr().String(), zap.String("version", backend.Version()), zap.Strings("candidates", client.Connection().Peers),
		zap.Bool("https", settings.HTTPS.Cert != ""), zap.Bool("tokens", options.Verifier != nil))
	if err := notifyReady(); err != nil {
		log.Warn("cannot notify systemd", zap.Error(err))
	}

	hub.Observe = func(event *model.Event) {
		if event.Kind == "gap" || event.Job != nil && event.Job.Service != "" {
			options.Services.Wake()
		}
	}
	collecting, stopCollecting := context.WithCancel(context.Background())
	collected := make(chan struct{})
	primary := func() string { return client.Connection().Master }
	go func() { defer close(collected); options.Samples.Collect(collecting, client.Ask, primary, log) }()
	defer func() { stopCollecting(); <-collected }()
	go options.Services.Run(collecting)

	started := make(chan error, 1)
	go func() { started <- client.Start() }()
	code := 0
	for waiting := true; waiting; {
		select {
		case err := <-started:
			started = nil
			if err != nil && settings.ExitIfUnreachable {
				log.Error("cannot connect to the cluster; exiting because --exit-if-unreachable is set", zap.Error(err))
				code, waiting = exitFailure, false
			} // else it goes on trying, and has said so
		case err := <-served:
			log.Error("the HTTP server failed", zap.Error(err))
			code, waiting = exitFailure, false
		case <-signals.Done():
			log.Info("shutting down after the requests in progress finish")
			waiting = false
		}
	}
	restore()       // a second signal ends the process at once
	rest.Shutdown() // streams end with a hint, /readyz says no
	limit, cancel := context.WithTimeout(context.Background(), shutdownFor)
	defer cancel()
	if err := draining.shutdown(limit, server); err != nil {
		log.Warn("some requests were aborted because they did not finish before shutdown", zap.Error(err))
	}
	hub.Close()
	if started != nil { // Close may not overtake Start
		client.Cancel()
		<-started
	}
	log.Info("stopped")
	return code
}

func backendConfig(settings *config.Config) *backend.Config {
	return &backend.Config{Peers: settings.Backend.Peers, Address: settings.Backend.Address, Port: settings.Backend.Port,
		Name: settings.Backend.Name, Timeout: settings.Backend.Timeout(), Slots: settings.Backend.MaxCalls,
		TLSCA: settings.Backend.TLSCA, TLSCert: settings.Backend.TLSCert, TLSKey: settings.Backend.TLSKey,
		ExitIfUnreachable: settings.ExitIfUnreachable}
}

// newServer makes the HTTP server, and what serves with it: HTTPS when there is a certificate.
func newServer(settings *config.Config, handler http.Handler, log *zap.Logger) (*http.Server, func(net.Listener) error, error) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: 2 * time.Minute,
		MaxHeaderBytes: 64 << 10, MaxHeaderValueCount: 64 << 10, ErrorLog: zap.NewStdLog(log.Named("http"))}
	if settings.HTTPS.Cert == "" {
		return server, server.Serve, nil
	}
	certificate, err := newCertificate(settings.HTTPS.Cert, settings.HTTPS.Key, log)
	if err != nil {
		return nil, nil, err
	}
	server.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return certificate.Get(), nil }}
	return server, func(listener net.Listener) error { return server.ServeTLS(listener, "", "") }, nil
}

// apiOptions says who may ask and how much.
func apiOptions(settings *config.Config, log *zap.Logger) (api.Options, error) {
	options := api.Options{BodyBytes: settings.Limits.BodyBytes, Concurrent: settings.Limits.Concurrent, Waiting: settings.Limits.Waiting, WaitingEach: settings.Limits.WaitingEach,
		Rate: settings.Limits.Rate, Burst: settings.Limits.Burst, Portals: settings.Auth.Portals,
		AnswerWithin: settings.Backend.Timeout() + time.Minute}
	tokens := auth.Options{KeyFile: settings.Auth.KeyFile, Issuer: settings.Auth.Issuer, Audience: settings.Auth.Audience,
		SlurmTokens: settings.Auth.SlurmTokens}
	if settings.Auth.OIDC.Issuer != "" {
		var err error
		if options.SignOn, err = auth.NewSignOn(settings.Auth.OIDC, tokens, log); err != nil {
			return options, err
		}
	}
	if settings.Auth.KeyFile != "" {
		verifier, err := auth.NewVerifier(tokens, log)
		if err != nil {
			return options, err
		}
		options.Verifier, options.AnyHost = verifier, true // a stranger's page has no token
		return options, nil
	}
	options.Anonymous = &model.Person{User: "nobody", Role: model.Viewer, UID: model.NobodyID, GID: model.NobodyID}
	if settings.Backend.TLSCert != "" {
		log.Warn("--auth-key is not set, so the API is read-only and open to all users of this host")
		return options, nil
	}
	who, ok := outside.Within(nameServicesFor, func() *user.User { who, _ := user.Current(); return who }) // an error is told below
	if !ok || who == nil {
		return options, fmt.Errorf("cannot determine the current user: %w", outside.ErrNoAnswer)
	}
	// Without TLS the controllers believe whatever anybody on this host says: nothing is won by asking more of them here.
	options.Anonymous.User, options.Anonymous.Role, options.Anonymous.Trusted = who.Username, model.Admin, true
	found, ok := outside.UserOf(who)
	options.Anonymous.UID, options.Anonymous.GID, options.Anonymous.IDsKnown = found.UID, found.GID, ok
	return options, nil
}

func explainListen(log *zap.Logger, address string, err error) {
	if errors.Is(err, syscall.EADDRINUSE) {
		log.Error("another process is listening on "+address+": stop it or choose another --listen", zap.Error(err))
		return
	}
	log.Error("cannot listen on "+address, zap.Error(err))
}

// writePort writes the port atomically, for tests that let us choose one.
func writePort(path string, address net.Addr) error {
	if path == "" {
		return nil
	}
	port := address.(*net.TCPAddr).Port
	if err := os.WriteFile(path+".new", []byte(strconv.Itoa(port)+"\n"), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
