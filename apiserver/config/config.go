// Package config reads the apiserver's flags, environment and YAML file. Flags override XCE_MASTERS, which overrides the file.
package config

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"strconv"
	"time"

	"xce.example/apiserver/auth"
)

// Config of the apiserver.
type Config struct {
	Listen            string  `yaml:"listen"`
	PortFile          string  `yaml:"-"`
	File              string  `yaml:"-"` // from which the settings were read
	CheckOnly         bool    `yaml:"-"`
	LogLevel          string  `yaml:"log_level"`
	ControllerMetrics string  `yaml:"controller_metrics"`
	ServiceDomain     string  `yaml:"service_domain"`
	ExitIfUnreachable bool    `yaml:"exit_if_unreachable"`
	DataDir           string  `yaml:"data_dir"` // for the cluster over time; empty: in memory alone
	HTTPS             HTTPS   `yaml:"https"`
	Auth              Auth    `yaml:"auth"`
	Limits            Limits  `yaml:"limits"`
	Backend           Backend `yaml:"backend"`
}

// HTTPS serves over TLS; both files or none. They are read again when they have changed.
type HTTPS struct {
	Cert string `yaml:"cert"` // PEM: our certificate and those between it and its authority
	Key  string `yaml:"key"`
}

// Auth of requests: none without a key file.
type Auth struct {
	KeyFile  string    `yaml:"key_file"`
	Issuer   string    `yaml:"issuer"`
	Audience string    `yaml:"audience"`
	OIDC     auth.OIDC `yaml:"oidc"`
	Portals  []string  `yaml:"portals"` // users who may act for others in Slurm's REST API

	SlurmTokens bool `yaml:"slurm_tokens"` // accept tokens that have sun or username, but no xce_role
}

// Limits of requests.
type Limits struct {
	BodyBytes   int64   `yaml:"body_bytes"`
	Concurrent  int     `yaml:"concurrent"`   // requests at once, without streams and those that wait
	Waiting     int     `yaml:"waiting"`      // requests with ?wait= and streams at once
	WaitingEach int     `yaml:"waiting_each"` // of these, one caller's
	Rate        float64 `yaml:"rate"`         // requests a second of one caller; 0: any
	Burst       int     `yaml:"burst"`        // that may come at once

	TunnelStreams     int `yaml:"tunnel_streams"`       // of one user at once
	TunnelMBPerSecond int `yaml:"tunnel_mb_per_second"` // of one user
}

// Backend section: how to reach the controllers.
type Backend struct {
	Peers     []string `yaml:"peers"`   // candidates as [name=]host:port; empty: the one at Address and Port
	Address   string   `yaml:"address"` // of the only candidate
	Port      int      `yaml:"port"`
	Name      string   `yaml:"name"`       // this apiserver's, in the controllers' logs
	TimeoutMs int      `yaml:"timeout_ms"` // of one call
	MaxCalls  int      `yaml:"max_calls"`  // at once
	TLSCA     string   `yaml:"tls_ca"`     // PEM files: the authority, our certificate, its key; all empty: without TLS
	TLSCert   string   `yaml:"tls_cert"`
	TLSKey    string   `yaml:"tls_key"`
}

// Timeout of one call.
func (b *Backend) Timeout() time.Duration { return time.Duration(b.TimeoutMs) * time.Millisecond }

const help = `xce_apiserver: the REST API and the dashboard of an XCE cluster.

Usage: xce_apiserver [flags]
       xce_apiserver token --key FILE --user NAME --role viewer|user|admin [--hours N] [--uid N --gid N] [--issuer I] [--audience A]

  --listen HOST:PORT     address to serve HTTP on; port 0 picks a free port (default 127.0.0.1:9980).
                         A non-loopback address requires --https-cert and --auth-key.
  --https-cert FILE      serve HTTPS with this certificate (PEM, with any intermediate certificates)
  --https-key FILE       private key for --https-cert
  --auth-key FILE        require a bearer token (JWT) signed by a key in FILE, which contains
                         PEM public keys or a shared secret
  --auth-issuer NAME     require this value in the token's iss claim
  --auth-audience NAME   require this value in the token's aud claim
  --rate N               maximum requests per second per caller; excess requests get status 429
                         (default 1000; 0: no limit)
  --peers LIST           addresses of the controllers, as [name=]host:port[,...]
                         (default: $XCE_MASTERS, or localhost:9990)
  --data-dir FOLDER      directory in which to store the last month's cluster statistics
                         (default: systemd's state directory). Without a directory, the
                         statistics are kept in memory only.
  --config FILE          read settings from this YAML file, which can have these keys:
                         listen, log_level, exit_if_unreachable, data_dir, controller_metrics,
                         service_domain,
                         https: {cert, key}, auth: {key_file, issuer, audience, portals,
                         slurm_tokens, oidc: {issuer, client_id, client_secret_file, public_url,
                         scopes, user_claim, user_domains, user_map, min_uid, admins, groups_claim,
                         admin_groups, user_groups, viewer_groups}},
                         limits: {body_bytes, concurrent, waiting, waiting_each, rate, burst,
                         tunnel_streams, tunnel_mb_per_second}, backend: {peers, address, port, name, timeout_ms,
                         max_calls, tls_ca, tls_cert, tls_key}
  --check-config         check the settings and exit without starting; the exit code is 0 if they
                         are valid, and otherwise 2 (default file: /etc/xce/apiserver.yaml)
  --controller-metrics HOST:PORT
                         serve at /metrics/controller the metrics of the controller with this
                         --metrics-listen address, which must be a loopback address
  --service-domain NAME  also serve each service as LABEL.NAME, besides LABEL.localhost; requires
                         --auth-key, and a wildcard in DNS and in the certificate
  --name NAME            name that this server reports to the controllers (default: host name)
  --tls-ca FILE          the cluster's CA certificate (XCE_TLS_CA); with --tls-cert and
                         --tls-key, enables TLS to the controllers
  --tls-cert FILE        certificate to present to the controllers (XCE_TLS_CERT)
  --tls-key FILE         private key for --tls-cert (XCE_TLS_KEY)
  --timeout-ms N         timeout for each call to the controllers (default 10000)
  --max-calls N          maximum number of concurrent calls to the controllers (default 64)
  --exit-if-unreachable  exit instead of waiting if no controller is reachable at startup
  --port-file FILE       write the listening port to this file
  --log-level LEVEL      debug, info, warn or error (default info)
  --version              print the version
  --help                 print this help

Examples:
  xce_apiserver --peers 127.0.0.1:9990,127.0.0.1:9992,127.0.0.1:9994
  XCE_MASTERS=n1=127.0.0.1:9990 xce_apiserver --listen 127.0.0.1:8080
  curl -s http://127.0.0.1:9980/api/v1/jobs?state=RUNNING
  curl -s http://127.0.0.1:9980/api/v1/jobs -H 'Content-Type: application/json' -H "Idempotency-Key: $(cat /proc/sys/kernel/random/uuid)" \
       -d '{"command": ["sleep", "10"]}'
`

// ErrShown means that the user has got what they asked for (--help, --version): exit 0.
var ErrShown = errors.New("shown")

// Load makes the configuration of a command line. Help and version go to out. An error is for the user, exit code 2.
func Load(args []string, env func(string) string, version string, out io.Writer) (*Config, error) {
	var file string
	var showVersion bool
	var given Config
	flags := flagsFor(&given, &file, &showVersion)
	if err := ParseFlags(flags, args); errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(out, help)
		return nil, ErrShown
	} else if err != nil {
		return nil, fmt.Errorf("%w; --help lists the flags", err)
	}
	if showVersion {
		fmt.Fprintln(out, "xce_apiserver", version)
		return nil, ErrShown
	}
	if given.CheckOnly && file == "" {
		file = "/etc/xce/apiserver.yaml" // as in the systemd unit
	}
	config, written, err := read(file)
	if err != nil {
		return nil, err
	}
	config.File = file
	if masters := env("XCE_MASTERS"); masters != "" {
		config.Backend.Peers = []string{masters}
	}
	for name, path := range map[string]*string{"XCE_TLS_CA": &config.Backend.TLSCA, "XCE_TLS_CERT": &config.Backend.TLSCert,
		"XCE_TLS_KEY": &config.Backend.TLSKey} {
		if value := env(name); value != "" {
			*path = value
		}
	}
	if config.DataDir == "" {
		config.DataDir = env("STATE_DIRECTORY") // of systemd
	}
	_ = ParseFlags(flagsFor(config, &file, &showVersion), args) // as before, over what the file and the environment say
	if err := written.lostRestrictions(config); err != nil {
		return nil, fmt.Errorf("--config %s: %w", file, err)
	}
	return config, config.check()
}

// flagsFor makes flags that change c. What is not given stays as it is.
func flagsFor(c *Config, file *string, version *bool) *flag.FlagSet {
	flags := flag.NewFlagSet("xce_apiserver", flag.ContinueOnError)
	flags.StringVar(file, "config", "", "")
	flags.BoolVar(version, "version", false, "")
	flags.Func("peers", "", func(list string) error {
		c.Backend.Peers = []string{list}
		return nil
	})
	for name, text := range map[string]*string{
		"listen": &c.Listen, "port-file": &c.PortFile, "data-dir": &c.DataDir, "log-level": &c.LogLevel, "name": &c.Backend.Name,
		"controller-metrics": &c.ControllerMetrics,
		"service-domain":     &c.ServiceDomain,
		"https-cert":         &c.HTTPS.Cert, "https-key": &c.HTTPS.Key,
		"auth-key": &c.Auth.KeyFile, "auth-issuer": &c.Auth.Issuer, "auth-audience": &c.Auth.Audience,
		"tls-ca": &c.Backend.TLSCA, "tls-cert": &c.Backend.TLSCert, "tls-key": &c.Backend.TLSKey,
	} {
		flags.StringVar(text, name, *text, "")
	}
	flags.BoolVar(&c.CheckOnly, "check-config", false, "")
	flags.BoolVar(&c.ExitIfUnreachable, "exit-if-unreachable", c.ExitIfUnreachable, "")
	flags.IntVar(&c.Backend.TimeoutMs, "timeout-ms", c.Backend.TimeoutMs, "")
	flags.IntVar(&c.Backend.MaxCalls, "max-calls", c.Backend.MaxCalls, "")
	flags.Float64Var(&c.Limits.Rate, "rate", c.Limits.Rate, "")
	return flags
}

// read gives the defaults, with what a file changes; path "" is none.
func read(path string) (*Config, writtenKeys, error) {
	config := &Config{Listen: "127.0.0.1:9980", LogLevel: "info",
		Limits: Limits{BodyBytes: 4 << 20, Concurrent: 2048, Waiting: 512, WaitingEach: 64, Rate: 1000, Burst: 2000,
			TunnelStreams: 256, TunnelMBPerSecond: 500},
		Backend: Backend{Address: "localhost", Port: 9990, TimeoutMs: 10000, MaxCalls: 64}}
	if path == "" {
		return config, nil, nil
	}
	data, err := readFile(path)
	if err != nil {
		return nil, nil, fmt.Errorf("--config: %w", err)
	}
	var written writtenKeys
	if err = decode(data, config); err == nil {
		written, err = keysIn(data)
	}
	if err == nil {
		err = written.checkSignOn(config)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("--config %s: %w", path, err)
	}
	return config, written, nil
}

// check refuses what cannot work. The candidate list is not looked at: libxce's parser does that.
func (c *Config) check() error {
	host, port, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return fmt.Errorf("--listen %s: expected host:port, such as 127.0.0.1:9980", c.Listen)
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		return fmt.Errorf("--listen %s: the port must be between 0 and 65535", c.Listen)
	}
	if (c.HTTPS.Cert == "") != (c.HTTPS.Key == "") {
		return errors.New("--https-cert and --https-key must be given together")
	}
	if c.ControllerMetrics != "" && !isLoopbackAddress(c.ControllerMetrics) {
		return fmt.Errorf("--controller-metrics %s: expected a loopback address and a port, such "+
			"as 127.0.0.1:9991", c.ControllerMetrics)
	}
	if c.ServiceDomain != "" && (!domainName.MatchString(c.ServiceDomain) || c.Auth.KeyFile == "") {
		return fmt.Errorf("--service-domain %s: must be a lower-case domain such as "+
			"services.example.org, and requires --auth-key", c.ServiceDomain)
	}
	if !isLoopback(host) {
		switch {
		case c.HTTPS.Cert == "":
			return fmt.Errorf("--listen %s: a non-loopback address requires --https-cert, "+
				"--https-key and --auth-key. Alternatively, listen on 127.0.0.1:%s and "+
				"connect through ssh -L", c.Listen, port)
		case c.Auth.KeyFile == "":
			return fmt.Errorf("--listen %s: a non-loopback address also requires --auth-key", c.Listen)
		}
	}
	if err := c.Limits.check(); err != nil {
		return err
	}
	switch c.LogLevel {
	case "debug", "info", "warn", "error":
	default:
		return fmt.Errorf("--log-level %s: must be debug, info, warn or error", c.LogLevel)
	}
	if c.Backend.TimeoutMs < 100 || c.Backend.TimeoutMs > 600000 {
		return fmt.Errorf("--timeout-ms %d: must be between 100 and 600000", c.Backend.TimeoutMs)
	}
	if c.Backend.MaxCalls < 1 || c.Backend.MaxCalls > 1024 {
		return fmt.Errorf("--max-calls %d: must be between 1 and 1024", c.Backend.MaxCalls)
	}
	if c.Backend.Name == "" {
		c.Backend.Name, _ = os.Hostname() // only for logs
	}
	return nil
}

var domainName = regexp.MustCompile(`^[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63}){0,9}$`)

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func isLoopbackAddress(address string) bool {
	host, port, _ := net.SplitHostPort(address) // both are empty after an error
	_, err := strconv.ParseUint(port, 10, 16)
	return err == nil && isLoopback(host)
}

func (l *Limits) check() error {
	switch {
	case l.BodyBytes < 1024 || l.BodyBytes > 64<<20:
		return fmt.Errorf("limits.body_bytes %d: must be between 1024 and 67108864", l.BodyBytes)
	case l.Concurrent < 1 || l.Concurrent > 100000:
		return fmt.Errorf("limits.concurrent %d: must be between 1 and 100000", l.Concurrent)
	case l.Waiting < 1 || l.Waiting > 100000:
		return fmt.Errorf("limits.waiting %d: must be between 1 and 100000", l.Waiting)
	case l.WaitingEach < 1:
		return fmt.Errorf("limits.waiting_each %d: must be at least 1", l.WaitingEach)
	case l.Rate < 0 || l.Rate > 1e6:
		return fmt.Errorf("--rate %v: must be between 0 and 1000000", l.Rate)
	case l.TunnelStreams < 1 || l.TunnelStreams > 900:
		return fmt.Errorf("limits.tunnel_streams %d: must be between 1 and 900", l.TunnelStreams)
	case l.TunnelMBPerSecond < 1 || l.TunnelMBPerSecond > 100000:
		return fmt.Errorf("limits.tunnel_mb_per_second %d: must be between 1 and 100000",
			l.TunnelMBPerSecond)
	case l.Burst < 1:
		return fmt.Errorf("limits.burst %d: must be 1 or more", l.Burst)
	}
	return nil
}
