package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// NewService is read by libxce; this server looks only at its owner and its script.
type NewService Submission

// ServiceName selects one service.
type ServiceName struct {
	Name string `path:"name" maxLength:"64"`
	User string `query:"user" maxLength:"63" doc:"the service's owner; default: the caller"`
}

func (s *Server) controlService(
	ctx context.Context, once *Once, which ServiceName, action string, settings object,
) (*saidOutput, error) {
	settings["action"], settings["name"] = action, which.Name
	settings["user"] = cmp.Or(which.User, model.PersonOf(ctx).User)
	return s.change(ctx, once, write{"servicectrl", settings, said{Name: which.Name, Action: action}, false})
}

type putServiceInput struct {
	Once
	Name       string `path:"name" maxLength:"64"`
	Directives string `query:"directives" enum:"applied" doc:"as for POST /api/v1/jobs"`
	Body       passed[NewService]
}

type stopServiceInput struct {
	Once
	ServiceName
}

type scaleServiceInput struct {
	Once
	ServiceName
	Body struct {
		Replicas uint32 `json:"replicas"`
	}
}

type shareServiceInput struct {
	Once
	ServiceName
	Body struct {
		AllowedUsers []string `json:"allowed_users" doc:"users who may call the service, besides its owner"`
	}
}

// Service has the name of its schema.
type Service struct {
	Name string `json:"name"`
	User string `json:"user"`
}

type serviceList struct {
	Services []passed[Service] `json:"services"`
	Domain   string            `json:"domain" doc:"a service's host name is its label, a dot and this domain"`
}

type serviceListOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         serviceList
}

func (s *Server) registerServices(api huma.API) {
	op := func(id, method, path, summary string, need access) huma.Operation {
		return operation(id, method, "/api/v1/services"+path, summary, "services", need, http.StatusOK)
	}
	huma.Register(api, op("list-services", http.MethodGet, "", "List the services that the caller may call or change", looks),
		func(ctx context.Context, _ *struct{}) (*serviceListOutput, error) {
			list, err := s.listServices(ctx)
			return &serviceListOutput{noStore, list}, err
		})
	huma.Register(api, shows(op("get-service", http.MethodGet, "/{name}", "Get a service", looks), schemaOf("Service")),
		s.getService)
	put := op("put-service", http.MethodPut, "/{name}", "Create or update a service", changing)
	put.MaxBodyBytes = s.options.BodyBytes
	put.Description = "Each request for an existing service replaces its replicas, one at a time."
	huma.Register(api, put, s.putService)
	huma.Register(api, op("scale-service", http.MethodPut, "/{name}/replicas", "Set the number of a service's replicas", changing),
		func(ctx context.Context, in *scaleServiceInput) (*saidOutput, error) {
			return s.controlService(ctx, &in.Once, in.ServiceName, "scale", object{"replicas": in.Body.Replicas})
		})
	huma.Register(api, op("share-service", http.MethodPut, "/{name}/users", "Set the users who may call a service", changing),
		func(ctx context.Context, in *shareServiceInput) (*saidOutput, error) {
			return s.controlService(ctx, &in.Once, in.ServiceName, "allow", object{"allowed_users": in.Body.AllowedUsers})
		})
	huma.Register(api, op("stop-service", http.MethodDelete, "/{name}", "Stop a service and remove it", changing),
		func(ctx context.Context, in *stopServiceInput) (*saidOutput, error) {
			return s.controlService(ctx, &in.Once, in.ServiceName, "stop", object{})
		})
}

func (s *Server) listServices(ctx context.Context) (list serviceList, err error) {
	text, err := s.backend.Ask(ctx, "servicelist", nil)
	if err == nil {
		err = json.Unmarshal(text, &list)
	}
	if err != nil {
		return list, problemOf(ctx, err, true)
	}
	if s.options.Services != nil {
		list.Domain = s.options.Services.Domain()
	}
	return list, nil
}

func (s *Server) getService(ctx context.Context, in *ServiceName) (*plain, error) {
	list, err := s.listServices(ctx)
	if err != nil {
		return nil, err
	}
	wanted := Service{in.Name, cmp.Or(in.User, model.PersonOf(ctx).User)}
	for _, one := range list.Services {
		if one.seen == wanted {
			return &plain{noStore, one.raw}, nil
		}
	}
	return nil, newProblem(http.StatusNotFound, "E_XCE_NOENT", "there is no such service that you may see", requestID(ctx))
}

func (s *Server) putService(ctx context.Context, in *putServiceInput) (*saidOutput, error) {
	owner, err := ownerOf(ctx, in.Body.seen.User)
	own := object{"name": in.Name, "user": owner.Name, "uid": owner.UID, "gid": owner.GID}
	var notices []notice
	if err == nil {
		notices, err = s.convertScript(ctx, in.Body.seen.Script, in.Directives != "", own)
	}
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	out, err := s.change(ctx, &in.Once, write{"servicesub", in.Body.with(own), said{Name: in.Name, Action: "put"}, true})
	if err != nil {
		return nil, err
	}
	for _, one := range notices {
		out.Body.Notices = append(out.Body.Notices, one.text)
		out.Body.NoticeCodes = append(out.Body.NoticeCodes, noticeCode{&one.code, one.arguments})
	}
	return out, nil
}
