package main

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"xce.example/apiserver/tunnel"
)

// folder holds a login. Only its user can enter it. model/tunnel/ reads all files but the first.
type folder string

const (
	loginFile     = "login.json"
	socketFile    = "socket"     // its name in the abstract namespace; each login has another
	programFile   = "xce_tunnel" // a link to this program
	accountFile   = "account"    // lines with the user's name, UID and home on the cluster
	authorityFile = "ca.crt"
	settingsFile  = "xce.toml" // written last and removed first
)

type login struct {
	Server    string    `json:"server"`
	Token     string    `json:"token"`
	Expires   time.Time `json:"expires"`
	Authority string    `json:"https_authority,omitempty"` // PEM; else the system's
	Home      string    `json:"home"`
	// OwnTokenID names a token that was issued for this login, and is revoked with it.
	OwnTokenID string `json:"own_token_id,omitempty"`
}

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

// write replaces a file at once.
func (f folder) write(name, text string) error {
	temporary := f.path(name + "." + rand.Text())
	if err := os.WriteFile(temporary, []byte(text), 0o600); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return os.Rename(temporary, f.path(name))
}

func (f folder) read() (login, error) {
	var stored login
	text, err := os.ReadFile(f.path(loginFile))
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	return stored, err
}

func (f folder) socketName() string {
	text, _ := os.ReadFile(f.path(socketFile)) // none after a logout
	return strings.TrimSpace(string(text))
}

func (f folder) store(stored login, settings tunnel.Settings) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return err
	}
	text, _ := json.Marshal(stored)    // strings and a time
	_ = os.Remove(f.path(programFile)) // Symlink reports what matters
	if err := errors.Join(os.Symlink(program, f.path(programFile)), f.write(loginFile, string(text)),
		f.write(socketFile, "xce-tunnel-"+rand.Text()+"\n")); err != nil {
		return err
	}
	return f.update(stored, settings)
}

// update writes what can change during a login, if it has.
func (f folder) update(stored login, settings tunnel.Settings) error {
	quoted := func(text string) []byte {
		encoded, _ := json.Marshal(text) // which is TOML too
		return encoded
	}
	for _, file := range [][2]string{
		{accountFile, fmt.Sprintf("%s\n%d\n%s\n", settings.User, settings.UID, stored.Home)},
		{authorityFile, settings.Authority},
		{settingsFile, fmt.Sprintf("masters = %s\ntls_ca = %s\ntls_cert = %[3]s\ntls_key = %[3]s\n",
			quoted(strings.Join(settings.Controllers, ",")), quoted(f.path(authorityFile)),
			quoted("tunnel:"+string(f)))},
	} {
		if old, _ := os.ReadFile(f.path(file[0])); string(old) == file[1] {
			continue
		}
		if err := f.write(file[0], file[1]); err != nil {
			return err
		}
	}
	return nil
}

func (f folder) remove() error {
	_ = os.Remove(f.path(settingsFile)) // RemoveAll reports what matters
	return os.RemoveAll(string(f))
}
