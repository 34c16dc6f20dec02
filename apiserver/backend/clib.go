// Package backend is the apiserver's bridge to the controllers, over libxce through cgo. The library fails over and keeps the apiserver in step
// with the cluster; this package gives it the candidate list once, and fails fast while no controller answers.
package backend

/*
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <xce/client.h>
#include <xce/cluster.h>

extern void goBackendAnswered(uintptr_t handle, bool joined);
extern bool goBackendFailed(uintptr_t handle, xce_error_t* error);
extern void goBackendInStep(uintptr_t handle, uint64_t revision);
extern void goBackendPush(uintptr_t handle, xce_event_t* event);
extern void goBackendLog(int level, char* line);

// Shims from libxce's callback types to the exported Go functions.
static void xce_backend_answered(void* arg, const xce_hello_t* hello) { goBackendAnswered((uintptr_t)arg, hello->joined); }
static bool xce_backend_failed(void* arg, const xce_error_t* error) { return goBackendFailed((uintptr_t)arg, (xce_error_t*)error); }
static void xce_backend_in_step(void* arg, uint64_t revision) { goBackendInStep((uintptr_t)arg, revision); }
static void xce_backend_event(void* arg, const xce_event_t* event) { goBackendPush((uintptr_t)arg, (xce_event_t*)event); }
static int xce_backend_reflect(xcecli_ctx_t ctx, uintptr_t handle, int hello_ms, int deadline_ms) {
  const xce_reflector_t reflector = {
      .role = HostRole_apiserver,
      .hello_interval_ms = hello_ms,
      .hello_deadline_ms = deadline_ms,
      .answered = xce_backend_answered,
      .failed = xce_backend_failed,
      .in_step = xce_backend_in_step,
      .event = xce_backend_event,
  };
  return xcecli_reflect(ctx, &reflector, (void*)handle);
}
static void xce_backend_log_handler(xce_log_level_t level, const char* line, void* arg) {
  (void)arg;
  goBackendLog((int)level, (char*)line);
}
static void xce_backend_log_to_go(void) { xce_set_log_callback(xce_backend_log_handler, NULL); }
static void xce_backend_log_to_nobody(void) { xce_set_log_callback(NULL, NULL); }
// The preamble's types hold fixed arrays of char: these put strings into them, never longer than what fits.
static void xce_backend_one_candidate(xce_cluster_config_t* out, const char* host, uint16_t port) {
  memset(out, 0, sizeof *out);
  out->candidates_count = 1;
  strncpy(out->candidates[0].host, host, sizeof out->candidates[0].host - 1);
  out->candidates[0].port = port;
}
static void xce_backend_set_name(xce_client_config_t* out, const char* name) {
  strncpy(out->name, name, sizeof out->name - 1);
}
*/
import "C"

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"runtime"
	"runtime/cgo"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"go.uber.org/zap"

	"xce.example/apiserver/events"
	"xce.example/apiserver/model"
)

// Version is the release that this program was built as, with libxce: "0.2.0".
func Version() string { return C.GoString(C.xce_version()) }

// Config of the connection to the controllers: the backend section of the apiserver's configuration.
type Config struct {
	Peers   []string // candidates as [name=]host:port; empty: the one at Address and Port
	Address string
	Port    int
	Name    string        // of this apiserver; "": its host's name
	Timeout time.Duration // of one call
	Slots   int           // calls at once
	TLSCA   string        // PEM files; all three or none
	TLSCert string
	TLSKey  string

	ExitIfUnreachable bool // the first attempt is the only one: what is logged then does not promise another
}

// Client is the connection to the controllers. Its methods may be called from any goroutine.
type Client struct {
	ctx    C.xcecli_ctx_t
	handle cgo.Handle
	caller *caller
	health *Health
	hub    *events.Hub
	log    *zap.Logger
	peers  []string
	once   bool          // Config.ExitIfUnreachable
	joined atomic.Bool   // the controllers push to the connection, as they said last
	first  chan error    // how the first attempt to join ended
	ended  chan struct{} // closed when xcecli_reflect has returned; nil before Start

	config   Config
	surveyMu sync.Mutex
	survey   *survey // the newest one
}

const (
	helloEvery = 500 * time.Millisecond // only a primary answers a hello
	// Without any answer for this long the controllers count as silent: longer than a failover takes, shorter than what a person notices.
	silenceLimit     = 900 * time.Millisecond
	degradedTTL      = 2 * time.Second // after a failed request or hello; failing hellos, up to 1.4 s apart, renew it in time
	readyAnswerLimit = 4 * time.Second // without an answer for this long we are not ready
)

// The process has one log callback, as libxce has.
var clibLog atomic.Pointer[zap.Logger]

// candidates runs the one candidate-list pipeline of all daemons: synthesize or parse, then validate. Its errors are the C parser's.
func candidates(config *Config) (*C.xce_cluster_config_t, error) {
	cluster := new(C.xce_cluster_config_t)
	var message [512]C.char
	if len(config.Peers) > 0 {
		text := C.CString(strings.Join(config.Peers, ","))
		defer C.free(unsafe.Pointer(text))
		if rc := C.xce_parse_peers(text, cluster, &message[0], C.size_t(len(message))); rc < 0 {
			return nil, errors.New(C.GoString(&message[0]))
		}
	} else {
		if config.Port < 0 || config.Port > 65535 {
			return nil, fmt.Errorf("%s:%d: the port must be between 1 and 65535", config.Address, config.Port)
		}
		if len(config.Address) >= C.XCE_MAXHOSTNAME_LEN {
			return nil, fmt.Errorf("%.40s...: the host name is too long (limit: %d bytes)", config.Address, C.XCE_MAXHOSTNAME_LEN-1)
		}
		host := C.CString(config.Address)
		defer C.free(unsafe.Pointer(host))
		C.xce_backend_one_candidate(cluster, host, C.uint16_t(config.Port))
	}
	if rc := C.xce_cluster_config_validate(cluster, &message[0], C.size_t(len(message))); rc < 0 {
		return nil, errors.New(C.GoString(&message[0]))
	}
	return cluster, nil
}

// addresses lists the candidates as host:port.
func addresses(cluster *C.xce_cluster_config_t) []string {
	var list []string
	for i := 0; i < int(cluster.candidates_count); i++ {
		candidate := &cluster.candidates[i]
		list = append(list, net.JoinHostPort(C.GoString(&candidate.host[0]), strconv.Itoa(int(candidate.port))))
	}
	return list
}

// CheckPeers says what is wrong with a candidate list, in the C parser's words, or nil.
func CheckPeers(config *Config) error {
	_, err := candidates(config)
	return err
}

// clientConfig gives libxce's form of the configuration, and the candidates as host:port.
func clientConfig(config *Config) (*C.xce_client_config_t, []string, error) {
	cluster, err := candidates(config)
	if err != nil {
		return nil, nil, err
	}
	var c_config C.xce_client_config_t
	C.xce_client_config_init(&c_config)
	if rc := C.xce_cluster_config_to_client_config(cluster, &c_config); rc < 0 {
		return nil, nil, fmt.Errorf("invalid list of controllers: %s", statusText(int(-rc)))
	}
	c_config.role = C.HostRole_apiserver
	c_config.call_deadline_ms = C.int(config.Timeout.Milliseconds())
	// The probe should find a new primary soon after its election, so the pauses stay short; deadlines bound each call.
	c_config.retry = C.xce_retry_config_t{max_retries: 1000, initial_delay_ms: 10, max_delay_ms: 400, multiplier: 2}
	name := C.CString(config.Name)
	defer C.free(unsafe.Pointer(name))
	C.xce_backend_set_name(&c_config, name)

	return &c_config, addresses(cluster), setTLS(&c_config, config)
}

// RegisterToBackend makes the connection's context from the whole candidate list, once (A1.1-A1.5). No I/O yet: Start connects. Pushes go to hub.
func RegisterToBackend(config *Config, hub *events.Hub, log *zap.Logger) (*Client, error) {
	c_config, peers, err := clientConfig(config)
	if err != nil {
		return nil, err
	}
	client := &Client{health: &Health{}, hub: hub, log: log, peers: peers, once: config.ExitIfUnreachable, first: make(chan error, 1), config: *config}
	clibLog.Store(log)
	C.xce_backend_log_to_go()
	if err := client.init(c_config); err != nil {
		return nil, err
	}
	client.caller = newCaller(client.health, config.Slots, config.Timeout)
	client.handle = cgo.NewHandle(client)
	for i := range client.peers {
		var line [1024]C.char
		C.xce_candidate_line(c_config, C.int(i), &line[0], C.size_t(len(line)))
		log.Info(C.GoString(&line[0]))
	}
	return client, nil
}

// setTLS puts the paths of the TLS files where libxce looks for them.
func setTLS(out *C.xce_client_config_t, config *Config) error {
	ca, cert, key := C.CString(config.TLSCA), C.CString(config.TLSCert), C.CString(config.TLSKey)
	defer C.free(unsafe.Pointer(ca))
	defer C.free(unsafe.Pointer(cert))
	defer C.free(unsafe.Pointer(key))
	if rc := C.xce_client_config_set_tls(out, ca, cert, key); rc < 0 {
		return fmt.Errorf("invalid TLS file path: %s", statusText(int(-rc)))
	}
	return nil
}

// init makes the context. Last errors belong to the operating system's thread.
func (c *Client) init(config *C.xce_client_config_t) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if rc := C.xcecli_ctx_init(&c.ctx, config); rc < 0 {
		var last C.xce_error_t
		C.xcecli_last_error(&last)
		return fmt.Errorf("invalid client configuration: %s", C.GoString(&last.message[0]))
	}
	return nil
}

// Start keeps the apiserver in step with the cluster until Close. It returns when the first attempt to join has ended; an error only says that
// this one failed, and names the candidates.
func (c *Client) Start() error {
	c.ended = make(chan struct{})
	go func() {
		defer close(c.ended)
		rc := C.xce_backend_reflect(c.ctx, C.uintptr_t(c.handle), C.int(helloEvery.Milliseconds()), C.int(silenceLimit.Milliseconds()))
		c.tell(&model.Error{Status: int(-rc), Message: statusText(int(-rc))})
	}()
	err := <-c.first
	if err == nil {
		return nil
	}
	trail := ""
	if e := (*model.Error)(nil); errors.As(err, &e) && e.Trail != "" {
		trail = " (" + e.Trail + ")"
	}
	return fmt.Errorf("no controller accepted the connection; tried %s%s: %w", strings.Join(c.peers, ", "), trail, err)
}

// tell ends Start, unless it has ended.
func (c *Client) tell(err error) {
	select {
	case c.first <- err:
	default:
	}
}

// answered takes the primary's answer to a hello.
func (c *Client) answered(joined bool) {
	c.caller.started.Store(true)
	c.caller.answered()
	c.health.MarkHealthy()
	c.joined.Store(joined)
	if joined {
		c.tell(nil)
	}
}

// failed takes that no controller answered a hello or a join, and says whether to try again.
func (c *Client) failed(err error) bool {
	c.caller.started.Store(true)
	c.health.MarkDegraded(degradedTTL)
	c.tell(err)
	return !c.once || c.caller.lastAnswer.Load() != 0
}

// Cancel ends every call in flight, also that of Start, within a second.
func (c *Client) Cancel() { C.xcecli_stop(c.ctx) }

// Close ends every call in flight, within a second, and frees the context.
func (c *Client) Close() {
	c.caller.refuse()
	C.xcecli_stop(c.ctx)
	if c.ended != nil {
		<-c.ended
	}
	c.caller.running.Wait()
	C.xcecli_ctx_free(c.ctx)
	C.xce_backend_log_to_nobody()
	c.handle.Delete()
}

// actFor makes this thread's calls those of ctx's person. The zero of it ends that.
func (c *Client) actFor(ctx context.Context) C.int {
	person := model.PersonOf(ctx)
	if person == nil || person.Trusted {
		return C.xcecli_act_for(c.ctx, nil, 0, 0, false)
	}
	name := C.CString(person.User)
	defer C.free(unsafe.Pointer(name))
	uid, gid := person.UID, person.GID
	if !person.IDsKnown {
		uid, gid = model.NobodyID, model.NobodyID
	}
	rc := C.xcecli_act_for(c.ctx, name, C.uint32_t(uid), C.uint32_t(gid), C.bool(person.Role == model.Admin))
	if rc == 0 {
		rc = c.nameToken(person)
	}
	if rc < 0 || person.Portal == "" && person.Token.ID != "" {
		return rc
	}
	return C.xcecli_act_without_roles(c.ctx) // only the user's own token gives their role
}

// nameToken gives the audit log the person's token and portal.
func (c *Client) nameToken(person *model.Person) C.int {
	token := person.Token
	if person.Portal != "" {
		token = person.PortalToken
	}
	if token.ID == "" && person.Portal == "" {
		return 0
	}
	// A token that another program has signed can have a name of any length.
	const maxNameBytes = 255
	shortName := strings.ToValidUTF8(token.Name[:min(len(token.Name), maxNameBytes)], "")
	id, name := C.CString(token.ID), C.CString(shortName)
	role, portal := C.CString(person.Role.String()), C.CString(person.Portal)
	defer func() {
		for _, text := range []*C.char{id, name, role, portal} {
			C.free(unsafe.Pointer(text))
		}
	}()
	return C.xcecli_act_with_token(c.ctx, id, name, role, portal)
}

// write makes one libxce call that writes, under the context's key if it has one: the same request under it gets the first answer, by
// whichever apiserver it is asked again.
func (c *Client) write(ctx context.Context, deadline time.Duration, op func() C.int) error {
	key := model.OpKeyOf(ctx)
	if key == "" {
		return c.withThread(ctx, deadline, op)
	}
	var id C.xce_op_id_t
	text := C.CString(key)
	defer C.free(unsafe.Pointer(text))
	err := c.withThread(ctx, deadline, func() C.int {
		if rc := C.xce_op_id_of_key(text, &id); rc < 0 {
			return rc
		}
		if rc := C.xcecli_set_op_id(c.ctx, &id); rc < 0 {
			return rc
		}
		defer C.xcecli_set_op_id(c.ctx, nil) // a call that was refused before it began has not taken it
		return op()
	})
	if e := (*model.Error)(nil); errors.As(err, &e) && e.Reason.Code == model.ReasonOpIDReused {
		e.KeyReused = true
	}
	return err
}

// withThread makes one libxce call on behalf of ctx's person: that, deadlines and last errors belong to the operating system's thread.
func (c *Client) withThread(ctx context.Context, deadline time.Duration, op func() C.int) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if rc := c.actFor(ctx); rc < 0 { // never go on as the apiserver itself
		return &model.Error{Status: int(-rc), Code: C.GoString(C.xce_errname(rc)), Message: "cannot pass the user name to the controllers: " + statusText(int(-rc)),
			Outcome: model.NotApplied}
	}
	defer c.actFor(context.Background())
	C.xcecli_set_deadline(c.ctx, C.int(deadline.Milliseconds()))
	rc := op()
	if rc >= 0 {
		C.xcecli_set_deadline(c.ctx, 0)
		return nil
	}
	var last C.xce_error_t
	C.xcecli_last_error(&last)
	C.xcecli_set_deadline(c.ctx, 0)
	if last.status != rc {
		last = C.xce_error_t{status: rc}
	}
	if -rc == model.StatusPerm {
		model.DenialOf(ctx).ByController.Store(true)
	}
	return errorOf(&last)
}

// errorOf converts the last error of this operating system thread.
func errorOf(last *C.xce_error_t) *model.Error {
	status := int(-last.status)
	e := &model.Error{Status: status, Code: statusName(status), Message: C.GoString(&last.message[0]), Reason: lastReason(status),
		Outcome: model.Outcome(last.outcome), JobID: uint64(last.job), Trail: C.GoString(&last.trail[0])}
	if e.Message == "" {
		e.Message = statusText(status)
	}
	return e
}

func statusText(status int) string { return C.GoString(C.xce_strerror(C.int(status))) }

// LibraryStats gives libxce's counters.
func (c *Client) LibraryStats() map[string]float64 {
	var text [4096]C.char
	stats := map[string]float64{}
	if C.xcecli_stats_json(c.ctx, &text[0], C.size_t(len(text))) < 0 {
		return stats
	}
	values := map[string]any{}
	if json.Unmarshal([]byte(C.GoString(&text[0])), &values) != nil {
		return stats
	}
	for name, value := range values {
		if number, ok := value.(float64); ok {
			stats[name] = number
		}
	}
	return stats
}

// Load says how many calls are under way in libxce, how many requests wait for a slot, and how many slots there are.
func (c *Client) Load() (running, waiting, slots int) {
	return len(c.caller.slots), int(c.caller.waiting.Load()), cap(c.caller.slots)
}

func (c *Client) currentMaster() string {
	var master [C.XCE_MAXHOSTNAME_LEN + 16]C.char
	C.xcecli_current_master(c.ctx, &master[0], C.size_t(len(master)))
	return C.GoString(&master[0])
}

// Connection says how things stand, without asking anybody.
func (c *Client) Connection() model.Connection {
	state := model.Connection{
		Joined:       c.joined.Load(),
		Degraded:     c.health.IsDegraded(),
		Master:       c.currentMaster(),
		Peers:        c.peers,
		LastAnswerMs: -1,
	}
	if last := c.caller.lastAnswer.Load(); last != 0 {
		state.LastAnswerMs = max(0, time.Since(time.Unix(0, last)).Milliseconds())
	}
	switch {
	case state.Degraded:
		state.Detail = "the controllers are not responding"
	case !state.Joined:
		state.Detail = "not connected to the cluster yet"
	case state.LastAnswerMs < 0 || state.LastAnswerMs > readyAnswerLimit.Milliseconds():
		state.Detail = "no controller has answered recently"
	default:
		state.Ready, state.Detail = true, "ok"
	}
	return state
}
