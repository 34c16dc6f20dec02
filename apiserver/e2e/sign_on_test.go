package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type claims = map[string]any

// signOnCluster starts a provider that has these claims for each login, and a cluster with these
// further settings in auth.oidc.
func signOnCluster(t *testing.T, settings string, logins map[string]claims, flags ...string) *cluster {
	return prepare(t).startWithSignOn(settings, logins, flags...)
}

func (c *cluster) startWithSignOn(settings string, logins map[string]claims, flags ...string) *cluster {
	t := c.t
	accounts, err := json.Marshal(logins)
	require.NoError(t, err)
	provider := exec.Command(installed(t, "node"), append([]string{"provider.mjs",
		program(t, "third_party/npm/package-lock.json"), "http://" + c.listen + "/auth/callback",
		c.write("accounts.json", string(accounts))}, flags...)...)
	said, err := provider.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, provider.Start())
	t.Cleanup(func() { kill(provider) })
	issuer, err := bufio.NewReader(said).ReadString('\n')
	require.NoError(t, err)
	c.apiFlags = []string{"--config", c.write("api.yaml", fmt.Sprintf(
		"auth: {key_file: %q, oidc: {issuer: %q, client_id: xce, client_secret_file: %q, public_url: %q, %s}}",
		c.write("key", strings.Repeat("k", 32)), strings.TrimSpace(issuer),
		c.write("secret", "the client's secret"), "http://"+c.listen, settings))}
	c.startAll()
	return c
}

// fillInSignOn fills in the provider's two forms, and returns the page that follows.
func (c *cluster) fillInSignOn(path, login string) *http.Response {
	jar, err := cookiejar.New(nil)
	require.NoError(c.t, err)
	browser := &http.Client{Jar: jar, Timeout: time.Minute}
	page, err := browser.Get(c.url + path)
	for _, prompt := range []string{"login", "consent"} {
		require.NoError(c.t, err)
		require.NoError(c.t, page.Body.Close())
		page, err = browser.PostForm(page.Request.URL.String(),
			url.Values{"prompt": {prompt}, "login": {login}, "password": {"any"}})
	}
	require.NoError(c.t, err)
	c.t.Cleanup(func() { _ = page.Body.Close() })
	return page
}

// signOn returns "USER as ROLE" and sets c.token, or returns the refusal.
func (c *cluster) signOn(login string) string {
	page := c.fillInSignOn("/auth/login", login)
	var signedOn bool
	if c.token, signedOn = strings.CutPrefix(page.Request.URL.Fragment, "token="); !signedOn {
		require.Equal(c.t, http.StatusUnauthorized, page.StatusCode)
		text, err := io.ReadAll(page.Body)
		require.NoError(c.t, err)
		require.Less(c.t, len(text), 1000)
		return string(text)
	}
	got := jwt.MapClaims{}
	_, _, err := jwt.NewParser().ParseUnverified(c.token, got)
	require.NoError(c.t, err)
	return fmt.Sprint(got["sub"], " as ", got["xce_role"])
}

// Every Debian has the users daemon (UID 1), bin (2) and sys (3).
func TestSingleSignOnMapsAddressesAndGroups(t *testing.T) {
	member := func(email string, groups ...string) claims {
		return claims{"email": email, "email_verified": true, "groups": groups}
	}
	many := func(count int) (groups []string) {
		for i := range count {
			groups = append(groups, fmt.Sprintf("department-%06d", i))
		}
		return append(groups, "hpc")
	}
	cases := map[string]struct {
		claims claims
		want   string
	}{
		"user":       {member("Bin@Example.org", "staff", "hpc"), "bin as user"},
		"admin":      {member("ann.smith@partner.example", "hpc", "ops"), "sys as admin"},
		"viewer":     {member("dean@example.org", "staff"), "dean as viewer"},
		"many":       {member("bin@example.org", many(5000)...), "bin as user"},
		"huge":       {member("bin@example.org", many(60000)...), "larger than 1 MiB"},
		"long":       {member(strings.Repeat("a", 100000)+"@example.org", "hpc"), "not an allowed user name"},
		"outsider":   {member("bin@example.org", "guests"), "not in a group"},
		"groupless":  {member("bin@example.org"), "not in a group"},
		"foreign":    {member("bin@partner.example", "hpc"), "has no user name"},
		"root":       {member("root@example.org", "ops"), "not an allowed user name"},
		"system":     {member("daemon@example.org", "hpc"), "is a system account"},
		"nameless":   {claims{"groups": []string{"hpc"}}, "no text in the claim email"},
		"unverified": {claims{"email": "bin@example.org", "email_verified": false, "groups": "hpc"}, "has not verified"},
	}
	logins := map[string]claims{}
	for login, each := range cases {
		logins[login] = each.claims
	}
	for _, where := range []string{"token", "user info"} {
		t.Run(where, func(t *testing.T) {
			c := signOnCluster(t, "scopes: [email, groups], user_claim: email, user_domains: [example.org], "+
				"user_map: {ann.smith@partner.example: sys}, min_uid: 2, "+
				"admin_groups: [ops], user_groups: [hpc], viewer_groups: [staff]", logins, where)
			for login, each := range cases {
				assert.Contains(t, c.signOn(login), each.want, login)
			}
			for login, want := range map[string]int{"user": http.StatusCreated, "viewer": http.StatusForbidden} {
				c.signOn(login)
				status, body, _ := c.do("POST", "/api/v1/jobs", `{"command": ["true"], "work_dir": "/"}`, login)
				assert.Equal(t, want, status, body)
			}
		})
	}
}

func TestSingleSignOnGetsNoGroupsWithoutTheirScope(t *testing.T) {
	c := signOnCluster(t, "user_claim: preferred_username, user_groups: [hpc]", map[string]claims{"ann": {"groups": []string{"hpc"}}})
	require.Contains(t, c.signOn("ann"), "the sign-on provider named 0 groups")
}

func TestSingleSignOnOffersTheTokenToACommandOnLoopback(t *testing.T) {
	c := signOnCluster(t, "user_claim: preferred_username, min_uid: 2, user_groups: ['*']", map[string]claims{"bin": {}})
	secret := strings.Repeat("A", 26)
	page := c.fillInSignOn("/auth/login?command=4711-"+secret, "bin")
	text, err := io.ReadAll(page.Body)
	require.NoError(t, err)
	require.Contains(t, page.Header.Get("Content-Security-Policy"), "form-action http://127.0.0.1:4711")
	require.Regexp(t, `(?s)Log in as bin.*action="http://127.0.0.1:4711/".*"`+secret+`".*name="token" value="ey`, string(text))
	status, _, _ := c.do("GET", "/auth/login?command=example.org/-"+secret, "", "")
	require.Equal(t, http.StatusUnauthorized, status)
}

func TestSingleSignOnLogsACommandInAndOut(t *testing.T) {
	c := prepare(t)
	c.pki = filepath.Join(c.dir, "pki")
	c.run("cli/xce", "pki", "init", c.pki)
	c.startWithSignOn("user_claim: preferred_username, min_uid: 2, user_groups: ['*']", nil)
	t.Setenv("HOME", t.TempDir())
	t.Setenv("BROWSER", "true")
	login := exec.Command(program(t, "cli/xce"), "login", c.url)
	said, err := login.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, login.Start())
	t.Cleanup(func() { kill(login) })
	lines := bufio.NewScanner(said)
	for !strings.Contains(lines.Text(), "/auth/login") {
		require.True(t, lines.Scan(), "it has printed no address")
	}
	b := c.browse()
	b.do(chromedp.Navigate(strings.TrimSpace(lines.Text())))
	b.fill("[name=login]", "bin")
	b.fill("[name=password]", "any")
	b.press("Sign-in")
	b.press("Continue")
	b.shows("h1", "Log in as bin?")
	b.press("Log in")
	b.shows("body", "You can close this page")
	require.NoError(t, login.Wait())
	c.eventually(patience, "the token is listed", func() bool {
		return strings.Contains(c.run("cli/xce", "--json", "token", "list"), `"bin"`)
	})
	require.Contains(t, c.run("cli/xce", "logout"), "Logged out")
}
