package main

import (
	"os"

	"xce.example/apiserver/backend"
	"xce.example/apiserver/config"
	"xce.example/apiserver/outside"
	"xce.example/apiserver/tunnel"
)

// newRelay returns nil unless the server can identify users, and the controllers can too.
func newRelay(settings *config.Config, client *backend.Client) *tunnel.Relay {
	if settings.Auth.KeyFile == "" || settings.Backend.TLSCert == "" {
		return nil
	}
	return tunnel.NewRelay(tunnel.Cluster{
		Ask:       client.Ask,
		Peers:     client.Connection().Peers,
		Authority: func() ([]byte, error) { return os.ReadFile(settings.Backend.TLSCA) },
		Certify:   client.Certify,
		HomeOf: func(name string) string {
			user, _ := outside.ThisHost.Find(name)
			return user.Home
		},
	}, tunnel.Limits{Streams: settings.Limits.TunnelStreams, MBPerSecond: settings.Limits.TunnelMBPerSecond})
}
