package azuredevops

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// patch is the request for the write with an index, and its outcome.
type patch struct {
	index   int
	request httpx.Request
	state   string // to set after a create, or ""
	item    *workItem
	err     error
}

// batchResponse is the response to one request of a $batch. Body is JSON in a string.
type batchResponse struct {
	Code int
	Body string
}

// sendPatches sets the outcome of each patch. $batch is not a transaction: each request
// succeeds or fails by itself.
func (o *object) sendPatches(ctx context.Context, patches []patch) {
	if len(patches) == 0 {
		return
	}
	if len(patches) == 1 {
		p := &patches[0]
		p.item, p.err = o.sendPatch(ctx, p.request)
		return
	}
	body := make([]map[string]any, len(patches))
	for i, p := range patches {
		// Microsoft's clients name the project only in the URI of a create. An update tests the revision,
		// which a move to another project changes.
		path := p.request.Path
		if p.request.Method == http.MethodPatch {
			_, path, _ = strings.Cut(path, "/")
		}
		body[i] = map[string]any{
			"method": http.MethodPatch, "uri": "/" + path + "?" + p.request.Query.Encode(), // also for a create
			"headers": map[string]string{"Content-Type": patchMediaType}, "body": p.request.Body,
		}
	}
	r := o.request("write work items", http.MethodPost, "_apis/wit/$batch")
	r.Body = body
	responses, err := list[batchResponse](ctx, o.connection, r)
	if err == nil && len(responses) != len(patches) {
		err = o.incomplete(r, "count")
	}
	for i := range patches {
		p := &patches[i]
		e, failed := errors.AsType[*connectors.Error](err)
		switch {
		case !failed:
			p.item, p.err = o.batchOutcome(p.request, responses[i])
			if isQuietDenied(p.request, p.err) {
				p.item, p.err = o.sendWithNotifications(ctx, p.request)
			}
		case httpx.IsRefusal(e) || isQuietDenied(p.request, e): // no request ran; find the one at fault
			p.item, p.err = o.sendPatch(ctx, p.request)
		default:
			p.err = new(*e)
		}
	}
}

func (o *object) batchOutcome(r httpx.Request, response batchResponse) (*workItem, error) {
	resp := &httpx.Response{Status: response.Code, Body: []byte(response.Body)}
	if class := httpx.Class(resp.Status, false); class != "" {
		cause := connectors.Error{Class: class}
		classify(resp, &cause)
		e := o.Fail(r, cause.Class, cause.Field, cause.Message)
		e.Status = resp.Status
		return nil, e
	}
	var item workItem
	if err := resp.Decode(&item); err != nil {
		return nil, o.Unexpected(r, err.Error())
	}
	if !item.isValid() {
		return nil, o.incomplete(r, "id")
	}
	return &item, nil
}
