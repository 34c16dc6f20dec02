package main

import (
	"crypto/tls"
	"fmt"
	"os"

	"go.uber.org/zap"

	"xce.example/apiserver/outside"
)

// newCertificate reads what HTTPS is served with. It can be renewed without a restart; a pair that cannot be used (half copied) leaves the one
// before in use.
func newCertificate(cert, key string, log *zap.Logger) (*outside.File[*tls.Certificate], error) {
	if info, err := os.Stat(key); err == nil && info.Mode().Perm()&0o007 != 0 {
		return nil, fmt.Errorf("key file %s is accessible to all users; run chmod 600 on it", key)
	}
	load := func() (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(cert, key)
		return &pair, err
	}
	told := func(err error) {
		if err != nil {
			log.Error("cannot reload the HTTPS certificate; still using the previous one", zap.Error(err))
		} else {
			log.Info("the HTTPS certificate was reloaded", zap.String("file", cert))
		}
	}
	return outside.NewFile(load, told, cert, key)
}
