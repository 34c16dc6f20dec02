package auth

import (
	"html/template"
	"net/http"
	"regexp"
	"strconv"
)

// commandForm is how `xce login URL` names itself: the port on loopback at which it awaits the
// token, and a secret by which it recognizes it.
var commandForm = regexp.MustCompile(`^([1-9][0-9]{0,4})-([A-Z2-7]{26,64})$`)

// A link from someone else could name another user's port on a shared machine, so the user is asked.
var commandPage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><title>Log in to XCE</title>
<h1>Log in as {{.User}}?</h1>
<p>Continue only if you have just run <code>xce login</code> on this machine. It will be able to act
as you on the cluster.</p>
<form method="post" action="http://127.0.0.1:{{.Port}}/">
<input type="hidden" name="secret" value="{{.Secret}}">
<input type="hidden" name="token" value="{{.Token}}">
<button>Log in</button>
</form></html>
`))

// offerToCommand writes the page that brings the token to a command that matches commandForm.
func offerToCommand(w http.ResponseWriter, command, user, token string) error {
	parts := commandForm.FindStringSubmatch(command)
	port, _ := strconv.Atoi(parts[1])
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; base-uri 'none'; "+
		"frame-ancestors 'none'; form-action http://127.0.0.1:"+parts[1])
	return commandPage.Execute(w, map[string]any{"User": user, "Port": port, "Secret": parts[2],
		"Token": token})
}
