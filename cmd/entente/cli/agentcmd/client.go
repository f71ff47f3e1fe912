package agentcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Session is one run of a command, with its connection to one agent.
type Session struct {
	*admin.API
	*cobra.Command
	// Ctx is the context of the command.
	Ctx context.Context

	socket    string
	hasOthers bool // the command has selected other agents too
}

// Done is [render.Done] for the session's command.
func (c *Session) Done(summary, next string, result any) error {
	return render.Done(c.Command, summary, next, result)
}

// Confirm is [render.Confirm] for the session's command.
func (c *Session) Confirm(question string) error { return render.Confirm(c.Command, question) }

// sessions returns the selected agents, sorted by socket.
func (f *selector) sessions() ([]*Session, error) {
	sockets, err := f.sockets()
	if err != nil {
		return nil, err
	}
	sockets = lists.SortedSet(sockets)
	return lists.Map(sockets, func(socket string) *Session {
		return &Session{admin.NewClient(socket), f.cmd, f.cmd.Context(), socket, len(sockets) > 1}
	}), nil
}

// session returns the selected agent. It fails if there are several.
func (f *selector) session() (*Session, error) {
	sessions, err := f.sessions()
	if err != nil {
		return nil, err
	}
	if len(sessions) > 1 {
		var sockets []string
		for _, c := range sessions {
			sockets = append(sockets, c.socket)
		}
		return nil, render.Usagef("%d agents are selected; choose one with --socket: %s", len(sessions), strings.Join(sockets, ", "))
	}
	return sessions[0], nil
}

// CommandLine returns the shell command line that runs "entente NAME ARGS..." on this agent.
func (c *Session) CommandLine(name string, args ...string) string {
	line := "entente " + name + render.QuoteAll(args)
	if !c.hasOthers {
		return render.Command(c.Command, line)
	}
	return line + " --socket " + render.Quote(c.socket)
}

// applyCommand returns the current command line with --confirm set to hash.
func applyCommand(c *cobra.Command, hash string) string {
	line := c.CommandPath() + render.QuoteAll(c.Flags().Args())
	c.Flags().Visit(func(f *pflag.Flag) {
		for _, v := range render.FlagValues(f) {
			switch {
			case f.Name == "confirm":
			case f.Value.Type() != "bool":
				line += " --" + f.Name + " " + render.Quote(v)
			case v == "true":
				line += " --" + f.Name
			}
		}
	})
	return line + " --confirm " + hash
}

// listing is the combined result of a query to several agents.
type listing[T any] struct {
	items  []T
	agents []*Session // agents[i] returned items[i]
}

// query calls list for every selected agent. If the query names a record, system, pact, field or item,
// agents that do not have it are left out, unless none has it.
func query[T any](f *selector, list func(*admin.API, context.Context) ([]T, error)) (all listing[T], err error) {
	sessions, err := f.sessions()
	if err != nil {
		return all, err
	}
	var unknown []error
	for _, c := range sessions {
		items, err := list(c.API, c.Ctx)
		switch code := adminrpc.CodeOf(err); {
		case code == service.CodeUnknownField: // the most specific of these errors
			unknown = slices.Insert(unknown, 0, err)
		case code == service.CodeUnknownRecord, code == service.CodeUnknownName, code == admin.CodeNoItem:
			unknown = append(unknown, err)
		case err != nil && code == "": // the connection failed
			return all, render.EnvironmentError(fmt.Errorf("%s: %w", c.socket, err))
		case err != nil && c.hasOthers:
			return all, fmt.Errorf("%s: %w", c.socket, err)
		case err != nil:
			return all, err
		}
		for _, item := range items {
			all.items, all.agents = append(all.items, item), append(all.agents, c)
		}
	}
	if len(unknown) == len(sessions) {
		return all, unknown[0]
	}
	return all, nil
}

// queryOne is like query for a call that returns a single item.
func queryOne[T any](f *selector, get func(*admin.API, context.Context) (T, error)) (listing[T], error) {
	return query(f, func(api *admin.API, ctx context.Context) ([]T, error) {
		item, err := get(api, ctx)
		if err != nil {
			return nil, err
		}
		return []T{item}, nil
	})
}

// withRequest adapts a method that takes a request for query and queryOne.
func withRequest[Req, T any](call func(*admin.API, context.Context, Req) (T, error), req Req) func(*admin.API, context.Context) (T, error) {
	return func(api *admin.API, ctx context.Context) (T, error) { return call(api, ctx, req) }
}

// names returns the sorted names of the agents' systems or syncs. kind is "system" or "sync".
func (f *selector) names(kind string) ([]string, error) {
	statuses, err := queryOne(f, (*admin.API).Status)
	var names []string
	for _, status := range statuses.items {
		for _, s := range status.Systems {
			names = append(names, map[string]string{"system": s.System, "sync": s.Pact}[kind])
		}
	}
	return lists.SortedSet(names), err
}

// checkName fails if a filter names a system or sync that no agent has, because an
// empty list would suggest that all is well. An empty name is accepted.
func (f *selector) checkName(kind, name string) error {
	if name == "" {
		return nil
	}
	known, err := f.names(kind)
	if err != nil {
		return err
	}
	if !slices.Contains(known, name) {
		return render.Usagef("no %s %q (known: %s)", kind, name, strings.Join(known, ", "))
	}
	return nil
}

// showList prints the items of a list, and then applies --exit-code. The text form of a list
// without items is the line empty.
func showList[T any](c *cobra.Command, items []T, empty string, found func(T) bool, text func(*render.Text)) error {
	if len(items) == 0 {
		text = func(w *render.Text) {
			fmt.Fprintln(w, empty)
		}
	}
	if err := render.Show(c, items, text); err != nil {
		return err
	}
	return render.ExitIfFound(c, slices.ContainsFunc(items, found))
}

func always[T any](T) bool { return true }

// report prints the outcome of an action, whose text form is written by text. Unless
// exitCode is 0, the command then fails with it.
func report(c *cobra.Command, summary string, result any, exitCode int, text func(*render.Text)) error {
	if err := render.Show(c, render.Result{OK: exitCode == render.ExitDone, Summary: summary, Result: result}, text); err != nil {
		return err
	}
	return render.Exit(exitCode)
}

// reportChange is like report for a command that previews its change unless it has
// --confirm. It appends the state of the change and the command that makes it.
// If hash is empty, there is nothing to apply and no next command is suggested.
func reportChange(c *cobra.Command, summary string, result any, state adminv1.ChangeState, hash string, text func(*render.Text)) error {
	exitCode := render.ExitDone
	if state == adminv1.ChangeState_CHANGE_STATE_STALE || state == adminv1.ChangeState_CHANGE_STATE_REFUSED {
		exitCode = render.ExitInvalid
	}
	return report(c, summary, result, exitCode, func(w *render.Text) {
		text(w)
		switch state {
		case adminv1.ChangeState_CHANGE_STATE_PLANNED:
			fmt.Fprintln(w, "preview only: nothing was changed")
		case adminv1.ChangeState_CHANGE_STATE_STALE:
			fmt.Fprintln(w, "nothing was changed: the result differs from the plan with that hash")
		default:
			return
		}
		if hash != "" {
			render.Next(w, applyCommand(c, hash))
		}
	})
}
