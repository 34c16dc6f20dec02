package main

import (
	"bufio"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
	"unicode"
)

const (
	maxTokenBytes     = 16 << 10
	maxAuthorityBytes = 1 << 20
)

// loginOptions are those of `xce login`; "": not given.
type loginOptions struct{ server, tokenFile, caFile, home string }

// serverOf returns the address without a closing slash. HTTPS is the default.
func serverOf(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	address, err := url.Parse(strings.TrimRight(text, "/"))
	if err != nil || address.Hostname() == "" || address.User != nil || address.RawQuery != "" ||
		address.Fragment != "" {
		return "", errors.New("invalid address of an API server; write https://xce.example.org")
	}
	isLocal := address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback()
	if address.Scheme != "https" && (address.Scheme != "http" || !isLocal) {
		return "", errors.New("the address must begin with https://, to protect your token")
	}
	return address.String(), nil
}

func readAuthority(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxAuthorityBytes))
	if err == nil && !x509.NewCertPool().AppendCertsFromPEM(text) {
		err = fmt.Errorf("%s has no certificate in PEM format in its first MiB", path)
	}
	return string(text), err
}

// tokenIn returns the first word, so that a terminal needs no end of file.
func tokenIn(from io.Reader) (string, error) {
	words := bufio.NewScanner(io.LimitReader(from, maxTokenBytes))
	words.Split(bufio.ScanWords)
	words.Scan()
	token := strings.TrimPrefix(words.Text(), "\uFEFF")
	isOdd := func(c rune) bool { return c > unicode.MaxASCII || !unicode.IsPrint(c) }
	if strings.Count(token, ".") != 2 || strings.ContainsFunc(token, isOdd) {
		return "", cmp.Or(words.Err(), errors.New("no token of up to 16 KiB was given; get one "+
			"with 'xce login' on the cluster, or from an administrator"))
	}
	return token, nil
}

func (l *login) offersSignOn() (bool, error) {
	response, err := l.httpClient().Get(l.Server + "/auth/offered")
	if err != nil {
		return false, l.unreachable(err)
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusNoContent, nil
}

// getToken also says whether the token was issued for this login.
func (l *login) getToken(path string) (token string, isOwn bool, err error) {
	from := os.Stdin
	if path == "" {
		if isOwn, err = l.offersSignOn(); err != nil {
			return "", false, err
		} else if isOwn {
			token, err = signOn(l.Server, showInBrowser)
			return token, true, err
		}
		fmt.Fprintf(os.Stderr, "%s has no single sign-on. Paste a token:\n", l.Server)
	} else if path != "-" {
		if from, err = os.Open(path); err != nil {
			return "", false, err
		}
		defer from.Close()
	}
	token, err = tokenIn(from)
	return token, false, err
}

// logIn changes the folder only after the server has accepted the token.
func logIn(dir folder, options loginOptions) (err error) {
	var made login
	if made.Server, err = serverOf(options.server); err != nil {
		return err
	}
	if old, err := dir.read(); err == nil && old.Server == made.Server {
		made.Authority = old.Authority
	}
	if options.caFile != "" {
		if made.Authority, err = readAuthority(options.caFile); err != nil {
			return err
		}
	}
	var isOwn bool
	if made.Token, isOwn, err = made.getToken(options.tokenFile); err != nil {
		return err
	}
	session, err := made.openSession(made.httpClient())
	if err != nil {
		return err
	}
	defer session.Close()
	settings, err := askSettings(session)
	if err != nil {
		return err
	}
	made.Expires, made.Home = settings.Expires, cmp.Or(options.home, settings.Home)
	if !strings.HasPrefix(made.Home, "/") || strings.Contains(made.Home, "\n") {
		return errors.New("give the absolute path of your home directory on the cluster with --home")
	}
	if isOwn {
		made.OwnTokenID = settings.TokenID
	}
	if err := dir.store(made, settings); err != nil {
		return err
	}
	fmt.Printf("Logged in to %s as %s until %s\n", made.Server, settings.User,
		settings.Expires.Local().Format(time.DateOnly+" 15:04"))
	return nil
}

func (l *login) revokeToken() error {
	request, err := http.NewRequest(http.MethodDelete,
		l.Server+"/api/v1/tokens/"+url.PathEscape(l.OwnTokenID), nil)
	if err != nil {
		return err
	}
	request.Header = l.header()
	response, err := l.httpClient().Do(request)
	if err != nil {
		return l.unreachable(err)
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 && response.StatusCode != http.StatusUnauthorized {
		return l.refusalIn(response)
	}
	return nil
}

func logOut(dir folder) error {
	old, err := dir.read()
	if errors.Is(err, os.ErrNotExist) {
		fmt.Println("You are not logged in")
		return nil
	}
	if err := dir.remove(); err != nil {
		return err
	}
	fmt.Println("Logged out of", cmp.Or(old.Server, "the cluster"))
	if old.OwnTokenID == "" || time.Now().After(old.Expires) {
		return nil
	}
	if err := old.revokeToken(); err != nil {
		return fmt.Errorf("the token %s is deleted here, but not revoked: %w", old.OwnTokenID, err)
	}
	return nil
}
