// xce_tunnel is a user's end of the tunnel through the API server. `xce login URL` and `xce logout`
// run it, and libxce starts it in the background when it needs a stream (model/tunnel/stream.h). It
// is a program of its own, so that the other commands need not load HTTPS and WebSockets.
package main

import (
	"errors"
	"fmt"
	"os"
)

const usage = `xce_tunnel is run by other programs; use 'xce login URL'`

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "xce:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 2 && args[0] == "serve":
		return serve(folder(args[1]))
	case len(args) == 2 && args[0] == "logout":
		return logOut(folder(args[1]))
	case len(args) == 6 && args[0] == "login":
		return logIn(folder(args[1]),
			loginOptions{server: args[2], tokenFile: args[3], caFile: args[4], home: args[5]})
	}
	return errors.New(usage)
}
