package api

import (
	"cmp"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// RebootHosts selects the hosts of a reboot request.
type RebootHosts struct {
	Hosts []string `json:"hosts,omitempty" maxItems:"100000" doc:"names of the hosts"`
	All   bool     `json:"all,omitempty" doc:"all hosts, instead of a list"`
}

type rebootInput struct {
	Once
	Body struct {
		RebootHosts
		Reason         string `json:"reason,omitempty" maxLength:"1024" doc:"reason for the reboot, shown to users"`
		AtOnce         uint32 `json:"at_once,omitempty" minimum:"1" maximum:"100000" doc:"maximum number of hosts that are rebooting or have failed to (default: a third of the cluster, from 1 to 4)"`
		TimeoutS       uint32 `json:"timeout_s,omitempty" minimum:"1" maximum:"86400" doc:"seconds for a host to reboot and pass its health check (default: 900)"`
		KeepScheduling bool   `json:"keep_scheduling,omitempty" doc:"let jobs start on hosts that wait for their reboot"`
		After          string `json:"after,omitempty" enum:"keep,resume,drain" doc:"keep (default): a drained host stays drained; resume: undrain it; drain: drain each host"`
	}
}

type cancelRebootsInput struct {
	Once
	Body RebootHosts
}

func (s *Server) registerReboots(api huma.API) {
	op := func(id, path, summary string) huma.Operation {
		return operation(id, http.MethodPost, path, summary, "hosts", administers(model.RightHosts), http.StatusOK)
	}
	changes(s, api, op("reboot-hosts", "/api/v1/reboots", "Reboot hosts as they become idle"), func(in *rebootInput) write {
		body := in.Body
		return write{"hostctrl", object{"action": "reboot", "hosts": body.Hosts, "all": body.All, "reason": body.Reason, "at_once": body.AtOnce,
			"timeout_s": body.TimeoutS, "keep_scheduling": body.KeepScheduling, "after": cmp.Or(body.After, "keep")}, said{Action: "reboot"}, true}
	})
	changes(s, api, op("cancel-reboots", "/api/v1/reboots/cancel", "Cancel reboots that have not begun"), func(in *cancelRebootsInput) write {
		return write{"hostctrl", object{"action": "cancel_reboot", "hosts": in.Body.Hosts, "all": in.Body.All}, said{Action: "cancel_reboot"}, false}
	})
}
