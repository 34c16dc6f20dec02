package e2e

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func (b *tab) signIn(token string) {
	b.c.t.Helper()
	b.until("document.getElementById('login').open")
	b.fill("#login-token", token)
	b.until("!document.querySelector('#login button').click()")
}

func TestThePagePassesNothingFromOneUserToTheNext(t *testing.T) {
	s := newSite(t)
	s.startWorker()
	s.await(s.token, "GET hosts/host1", 200, "")
	s.must(`PATCH access {"add": {"private_data": ["jobs", "usage"]}}`,
		`POST corrections {"user": "bob", "account": "far", "queue": "default", "reason": "r", "seconds": {"cpu": 3600}}`)
	b := s.browse()
	b.shows("#login[open]", "This server requires a token.")
	b.signIn(s.tokens["otto"][:20] + "…")
	b.shows("#login[open]", "the token is not a JWT")
	b.until("location.hash = %q, true", "token="+s.tokens["otto"])
	b.shows("#who", "otto, operator")
	b.until("location.hash === ''")

	b.visit("?view=host&host=host1")
	b.press("Drain")
	b.fill("#proposal [name=reason]", "otto's reason")
	s.must("DELETE tokens?user=otto")
	b.until("document.getElementById('login').open || !document.getElementById('proposal-do').click()")
	b.shows("#login[open]", "the token was revoked")
	b.until("!document.querySelector('main').innerText.includes('host1')")
	b.picture("signed-out")
	b.signIn(s.token)
	b.shows("#who", "eve, admin")
	b.press("Drain")
	b.until("document.querySelector('#proposal[open] [name=reason]').value === ''")
	b.until("document.getElementById('changes').innerText === ''")
	require.Equal(t, false, s.expect(200, "GET", "hosts/host1", "")["drained"])
	b.press("Cancel")

	b.press("Report")
	b.shows("#hours-table", "bob")
	b.press("Sign out")
	b.signIn(s.tokens["vic"])
	b.shows("#who", "vic, viewer")
	b.shows("#job", "Hours used")
	var text string
	b.do(chromedp.Evaluate("document.body.innerText", &text))
	require.NotContains(t, text, "bob")

	other := s.issue("vic", "viewer", "--name", "other")
	s.await(other, "GET tokens", 200, tokenID(other))
	s.await(s.tokens["vic"], "DELETE tokens/"+tokenID(other), 403, "")
	b.press("Tokens")
	b.press("Revoke")
	b.confirm()
	b.shows("#login[open]", "the token was revoked")
}
