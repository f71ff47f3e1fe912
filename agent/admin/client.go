package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/entente-sync/entente/proto/adminhttp"
)

// callMax bounds one call: an agent answers from memory.
const callMax = 30 * time.Second

// Client talks to one agent's admin socket.
type Client struct{ http *adminhttp.Client }

// NewClient returns a client for the socket at path; nothing is dialled yet.
func NewClient(path string) *Client { return &Client{adminhttp.NewClient(path, who)} }

// Status asks for the agent's status.
func (c *Client) Status(ctx context.Context) (s Status, err error) {
	return s, c.call(ctx, http.MethodGet, "/v1/status", nil, &s)
}

// Holds lists what waits for a person.
func (c *Client) Holds(ctx context.Context) (h []Hold, err error) {
	return h, c.call(ctx, http.MethodGet, "/v1/holds", nil, &h)
}

// Causes groups what waits for a person.
func (c *Client) Causes(ctx context.Context) (out []Cause, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/holds/causes", nil, &out)
}

// HoldsOf lists the holds that p picks.
func (c *Client) HoldsOf(ctx context.Context, p HoldsPicked) (out []Hold, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/holds/pick", p, &out)
}

// HandleHolds says a word on holds.
func (c *Client) HandleHolds(ctx context.Context, v HoldVerb) (out HoldsHandled, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/holds/handle", v, &out)
}

// Release says that a hold is mended.
func (c *Client) Release(ctx context.Context, r Release) error {
	return c.call(ctx, http.MethodPost, "/v1/holds/release", r, nil)
}

// Brakes lists the brakes that are engaged or hold something.
func (c *Client) Brakes(ctx context.Context) (out []Brake, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/brakes", nil, &out)
}

// PlanBrake asks what a word on a brake would do.
func (c *Client) PlanBrake(ctx context.Context, n BrakeNamed) (out BrakePlan, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/brakes/plan", n, &out)
}

// TellBrake says a word on all that a brake holds.
func (c *Client) TellBrake(ctx context.Context, v BrakeVerb) (out BrakeDone, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/brakes/tell", v, &out)
}

// Conflicts lists edits that lost.
func (c *Client) Conflicts(ctx context.Context, asked ConflictsAsked) (out []Conflict, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/conflicts", asked, &out)
}

// TellDraft starts or stops a draft beside the binding in force.
func (c *Client) TellDraft(ctx context.Context, v DraftVerb) (out Draft, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/drafts", v, &out)
}

// Drafts lists the drafts that run.
func (c *Client) Drafts(ctx context.Context) (out []Draft, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/drafts", nil, &out)
}

// Restore puts a lost value back.
func (c *Client) Restore(ctx context.Context, r Restore) (out Restoration, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/restore", r, &out)
}

// Trace asks for the road of a record.
func (c *Client) Trace(ctx context.Context, asked TraceAsked) (out Trace, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/trace", asked, &out)
}

// Tie says that two records are one thing, or that they are not.
func (c *Client) Tie(ctx context.Context, asked TieAsked) (out Tie, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/tie", asked, &out)
}

// Why asks why a field is as it is.
func (c *Client) Why(ctx context.Context, asked WhyAsked) (out Why, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/why", asked, &out)
}

// StartPlan begins a plan.
func (c *Client) StartPlan(ctx context.Context, p PlanStart) (out Plan, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/plans/start", p, &out)
}

// CancelPlan ends a plan that is being made.
func (c *Client) CancelPlan(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodPost, "/v1/plans/cancel", PlanCancel{id}, nil)
}

// Plans lists the plans that are remembered, oldest first.
func (c *Client) Plans(ctx context.Context) (out []Plan, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/plans", nil, &out)
}

// Undo plans to take edits back, or does it.
func (c *Client) Undo(ctx context.Context, asked UndoAsked) (out Undo, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/undo", asked, &out)
}

// Undos lists what was taken back.
func (c *Client) Undos(ctx context.Context) (out []UndoDone, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/undo", nil, &out)
}

// Bindings lists the bindings that are and were in force.
func (c *Client) Bindings(ctx context.Context) (out []BindingVersion, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/bindings", nil, &out)
}

// Jobs lists the newest job of each system.
func (c *Client) Jobs(ctx context.Context) (out []Job, err error) {
	return out, c.call(ctx, http.MethodGet, "/v1/jobs", nil, &out)
}

// StartJob begins a job.
func (c *Client) StartJob(ctx context.Context, j JobStart) (out []Job, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/jobs/start", j, &out)
}

// TellJob speaks to a job.
func (c *Client) TellJob(ctx context.Context, t JobTell) (out []Job, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/jobs/tell", t, &out)
}

// Pause pauses systems, or lets them go on.
func (c *Client) Pause(ctx context.Context, v PauseVerb) (out []Pause, err error) {
	return out, c.call(ctx, http.MethodPost, "/v1/pause", v, &out)
}

// Poll makes the agent list every system now.
func (c *Client) Poll(ctx context.Context) error {
	return c.call(ctx, http.MethodPost, "/v1/poll", nil, nil)
}

func (c *Client) call(ctx context.Context, method, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, callMax)
	defer cancel()
	return c.http.Call(ctx, method, path, in, out)
}
