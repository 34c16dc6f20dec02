package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// NewReservation has the name of its schema.
type NewReservation struct {
	Name string `json:"name"`
}

// ReservationChange has the name of its schema.
type ReservationChange struct{}

type createReservationInput struct {
	Once
	Body passed[NewReservation]
}

type changeReservationInput struct {
	Once
	Name string `path:"name" maxLength:"255"`
	Body passed[ReservationChange]
}

type removeReservationInput struct {
	Once
	Name      string `path:"name" maxLength:"255"`
	SeenIndex uint64 `query:"seen_index" doc:"revision of the job list that you last read. The removal then fails with 409 if a job that waits for the reservation is newer or has changed."`
}

func reservationControl(name, action string, settings object) write {
	settings["action"], settings["name"] = action, name
	return write{"reservationctrl", settings, said{Name: name, Action: action}, action != "update"}
}

func (s *Server) registerReservations(api huma.API) {
	op := func(id, method, path, summary string, need access, status int) huma.Operation {
		return operation(id, method, "/api/v1/reservations"+path, summary, "reservations", need, status)
	}
	about := func(event *model.Event) bool { return strings.HasPrefix(event.Kind, "reservation") }
	list := op("list-reservations", http.MethodGet, "", "List reservations", looks, http.StatusOK)
	huma.Register(api, shows(readable(list), listOf("reservations", "Reservation")),
		func(ctx context.Context, in *listInput) (*answer, error) {
			return poll(ctx, s, &in.Conditional, about, s.ask(ctx, "reservationlist", nil))
		})
	changes(s, api, op("create-reservation", http.MethodPost, "", "Create a reservation",
		administers(model.RightReservations), http.StatusCreated), func(in *createReservationInput) write {
		return reservationControl(in.Body.seen.Name, "create", in.Body.with(object{}))
	})
	changes(s, api, op("change-reservation", http.MethodPatch, "/{name}", "Change a reservation",
		administers(model.RightReservations), http.StatusOK), func(in *changeReservationInput) write {
		w := reservationControl(in.Name, "update", in.Body.with(object{}))
		w.said.Action = "change"
		return w
	})
	changes(s, api, op("remove-reservation", http.MethodDelete, "/{name}", "Remove a reservation",
		administers(model.RightReservations), http.StatusOK), func(in *removeReservationInput) write {
		return reservationControl(in.Name, "remove", object{}).after(in.SeenIndex)
	})
}
