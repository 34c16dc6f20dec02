package main

import (
	"fmt"
	"io"

	"go.uber.org/zap"

	"xce.example/apiserver/backend"
	"xce.example/apiserver/config"
	"xce.example/apiserver/events"
)

// checkSettings loads the files that the settings name. It does not listen, connect or write.
func checkSettings(settings *config.Config, out io.Writer) error {
	log := zap.NewNop()
	client, err := backend.RegisterToBackend(backendConfig(settings), &events.Hub{}, log)
	if err != nil {
		return fmt.Errorf("invalid controller connection settings (--peers, --tls-...): %w", err)
	}
	client.Close()
	if _, err := apiOptions(settings, log); err != nil {
		return fmt.Errorf("cannot set up authentication (--auth-key): %w", err)
	}
	if settings.HTTPS.Cert != "" {
		if _, err := newCertificate(settings.HTTPS.Cert, settings.HTTPS.Key, log); err != nil {
			return fmt.Errorf("--https-cert, --https-key: %w", err)
		}
	}
	_, err = fmt.Fprintf(out, "%s: the settings of xce_apiserver are valid\n", settings.File)
	return err
}
