package e2e

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// webhookCall is a request that waits until the test sends a status.
type webhookCall struct {
	header http.Header
	body   []byte
	status chan<- int
}

// receiver is a webhook endpoint whose answers the test chooses.
type receiver struct {
	t     *testing.T
	url   string
	calls chan webhookCall
}

func newReceiver(t *testing.T) *receiver {
	calls := make(chan webhookCall, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete body fails the test's checks
		status := make(chan int, 1)
		calls <- webhookCall{r.Header, body, status}
		select {
		case code := <-status:
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(code)
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	return &receiver{t, server.URL, calls}
}

func (r *receiver) next() webhookCall {
	r.t.Helper()
	select {
	case call := <-r.calls:
		return call
	case <-time.After(30 * time.Second):
		r.t.Fatal("the webhook was not called")
		return webhookCall{}
	}
}

// notifyingCluster has no worker: its jobs end by being killed.
func notifyingCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.eventually(20*time.Second, "the cluster has the current version", func() bool {
		return exec.Command(program(t, "cli/xce"), "--masters", c.masters, "submit", "--hold", "--mail", "ann", "--", "true").Run() == nil
	})
	return c
}

func (c *cluster) endJob(flags ...string) string {
	id := c.xce(append(append([]string{"submit", "--quiet", "--hold"}, flags...), "--", "true")...)
	c.xce("kill", id)
	return id
}

// sendmail returns a script that stores each mail in the file "mail", and then runs `after`.
func (c *cluster) sendmail(after string) string {
	path := c.write("sendmail", fmt.Sprintf("#!/bin/sh\ncd %s\ncat >mail.new && mv mail.new mail\n%s\n", c.dir, after))
	require.NoError(c.t, os.Chmod(path, 0o700))
	return path
}

// takeMail waits for a mail, checks that it is 7-bit text, and removes its file.
func (c *cluster) takeMail() *mail.Message {
	c.t.Helper()
	var raw []byte
	c.eventually(30*time.Second, "a mail is sent", func() bool {
		raw, _ = os.ReadFile(c.dir + "/mail")
		return raw != nil
	})
	require.NoError(c.t, os.Remove(c.dir+"/mail"))
	require.Regexp(c.t, `^[ -~\n]*$`, string(raw))
	message, err := mail.ReadMessage(bytes.NewReader(raw))
	require.NoError(c.t, err)
	return message
}

func TestAWebhookIsRepeatedWhenTheSchedulerIsKilledDuringTheCall(t *testing.T) {
	hook, c := newReceiver(t), notifyingCluster(t)
	scheduler := c.startScheduler("s1", "--webhooks", "chat="+hook.url)
	id := c.endJob("--webhook", "chat")
	first := hook.next()
	kill(scheduler)
	kill(c.controllers[c.primary()])
	c.startScheduler("s2", "--webhooks", "chat="+hook.url)
	second := hook.next()
	require.NotEmpty(t, first.header.Get("webhook-id"))
	require.Equal(t, first.header.Get("webhook-id"), second.header.Get("webhook-id"))
	require.Equal(t, string(first.body), string(second.body))
	second.status <- http.StatusGone
	c.eventually(30*time.Second, "the result is recorded", func() bool { return strings.Contains(c.xce("job", id), "HTTP status 410") })
}

func TestAMailIsRepeatedWhenTheSchedulerIsKilledWhileSendmailRuns(t *testing.T) {
	c := notifyingCluster(t)
	sendmail := c.sendmail("exec sleep 60")
	scheduler := c.startScheduler("s1", "--sendmail", sendmail)
	c.endJob("--mail", "ann")
	first := c.takeMail()
	kill(scheduler)
	c.startScheduler("s2", "--sendmail", sendmail)
	require.NotEmpty(t, first.Header.Get("Message-ID"))
	require.Equal(t, first.Header.Get("Message-ID"), c.takeMail().Header.Get("Message-ID"))
}

func TestAWebhookIsRetriedAfterAServerErrorAndFailsOnARedirect(t *testing.T) {
	hook, c := newReceiver(t), notifyingCluster(t)
	c.startScheduler("s1", "--webhooks", "chat="+hook.url, "--sendmail", c.sendmail(""))
	id := c.endJob("--webhook", "chat", "--mail", "ann")
	c.takeMail()
	hook.next().status <- http.StatusServiceUnavailable
	hook.next().status <- http.StatusMovedPermanently
	c.eventually(20*time.Second, "the failure is recorded", func() bool {
		return strings.Contains(c.xce("job", id), "its webhook failed: HTTP status 301")
	})
	require.Empty(t, hook.calls, "the redirect is not followed")
	require.NoFileExists(t, c.dir+"/mail", "the mail is not repeated with the webhook")
}

func TestAWebhookIsSignedWithEverySecret(t *testing.T) {
	hook, c := newReceiver(t), notifyingCluster(t)
	keys := []string{strings.Repeat("old", 8), strings.Repeat("new", 8)}
	encode := func(data []byte) string { return base64.StdEncoding.EncodeToString(data) }
	secrets := c.write("secrets", fmt.Sprintf("whsec_%s\nwhsec_%s\n", encode([]byte(keys[0])), encode([]byte(keys[1]))))
	c.startScheduler("s1", "--webhooks", "chat="+hook.url, "--webhook-secret-file", secrets, "--log-level", "trace")
	c.endJob("--webhook", "chat", "--name", `ö "a\b"`)
	call := hook.next()
	call.status <- http.StatusNoContent
	id, timestamp := call.header.Get("webhook-id"), call.header.Get("webhook-timestamp")
	log, err := os.ReadFile(c.dir + "/s1.log")
	require.NoError(t, err)
	var signatures []string
	for _, key := range keys {
		mac := hmac.New(sha256.New, []byte(key))
		fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, call.body)
		signatures = append(signatures, "v1,"+encode(mac.Sum(nil)))
		require.NotContains(t, string(log), key)
		require.NotContains(t, string(log), encode([]byte(key)))
	}
	require.Equal(t, strings.Join(signatures, " "), call.header.Get("webhook-signature"))
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	require.NoError(t, err)
	require.WithinDuration(t, time.Now(), time.Unix(seconds, 0), 5*time.Minute)
	var body struct{ ID string }
	require.NoError(t, json.Unmarshal(call.body, &body))
	require.Equal(t, id, body.ID)
}

func TestAJobNameStaysTextInMailAndChat(t *testing.T) {
	hook, c := newReceiver(t), notifyingCluster(t)
	c.startScheduler("s1", "--webhooks", "chat="+hook.url, "--sendmail", c.sendmail(""))
	// The name is cut after 200 bytes, which is inside an ö.
	id := c.endJob("--webhook", "chat", "--mail", "ann", "--name", "<!channel>\u202e\u009b@"+strings.Repeat("ö", 110))
	rest := "  @" + strings.Repeat("ö", 93)
	call := hook.next()
	call.status <- http.StatusOK
	var body struct{ Text string }
	require.NoError(t, json.Unmarshal(call.body, &body))
	require.Equal(t, "Job "+id+" (`&lt;!channel&gt;"+rest+"`) ended: KILLED", body.Text)

	message, summary := c.takeMail(), "Job "+id+" (<!channel>"+rest+") ended: KILLED"
	subject, err := new(mime.WordDecoder).DecodeHeader(message.Header.Get("Subject"))
	require.NoError(t, err)
	require.Equal(t, "[XCE] "+summary, subject)
	require.Equal(t, "quoted-printable", message.Header.Get("Content-Transfer-Encoding"))
	text, err := io.ReadAll(quotedprintable.NewReader(message.Body))
	require.NoError(t, err)
	require.Contains(t, string(text), summary+"\n")
}
