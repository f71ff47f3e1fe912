package agentcmd

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// completionTimeout limits how long a shell waits for names.
const completionTimeout = time.Second

// AcceptNames makes every agent command under c complete the names of systems and syncs: for --system, --pact and --sync,
// and for the arguments SYSTEM and SYNC. It also lets --sync, and a first argument that may be a SYNC, be a display name.
func AcceptNames(c *cobra.Command) {
	for _, sub := range c.Commands() {
		AcceptNames(sub)
	}
	if f := c.Flags().Lookup("socket"); f == nil || f.Value.Type() != "stringArray" {
		return
	}
	for flag, placeholder := range map[string]string{"system": "SYSTEM", "pact": "SYNC", "sync": "SYNC"} {
		if c.Flags().Lookup(flag) != nil {
			cmdutil.CompleteFlag(c, flag, func() []string { return completions(c, placeholder) })
		}
	}
	placeholders := strings.Fields(c.Use)[1:]
	if c.ValidArgsFunction == nil && len(placeholders) > 0 {
		c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			directive, placeholder := cobra.ShellCompDirectiveNoFileComp, cmdutil.OptionalArg(placeholders, len(args))
			if strings.Contains(placeholder, "FILE") {
				directive = cobra.ShellCompDirectiveDefault
			}
			return completions(c, placeholder), directive
		}
	}
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) > 0 && strings.Contains(cmdutil.OptionalArg(placeholders, 0), "SYNC") {
			args[0] = selectorOf(c).id(args[0])
		}
		if flag := c.Flags().Lookup("sync"); flag != nil {
			_ = flag.Value.Set(selectorOf(c).id(flag.Value.String())) // it takes any text
		}
		return run(c, args)
	}
}

// selectorOf returns the selector of a command that has its flags.
func selectorOf(c *cobra.Command) *selector {
	f := &selector{cmd: c}
	f.paths, _ = c.Flags().GetStringArray("socket")
	f.context.Name, _ = c.Flags().GetString("context")
	f.agent, _ = c.Flags().GetString("agent")
	return f
}

// completions returns the names that can replace a placeholder in a usage line.
func completions(c *cobra.Command, placeholder string) (all []string) {
	ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
	defer cancel()
	c.SetContext(ctx)
	for _, kind := range []string{"system", "sync"} {
		if strings.Contains(placeholder, strings.ToUpper(kind)) {
			ids, _ := selectorOf(c).names(kind) // a shell cannot show an error
			all = append(all, ids...)
		}
	}
	return lists.SortedSet(all)
}

// shortName matches what needs no lookup, because it is an ID or nothing.
var shortName = regexp.MustCompile(`^[a-z0-9_.-]*$`)

// id returns the ID of the sync or system with a display name, at the first agent that has one, or else name.
func (f *selector) id(name string) string {
	sessions, _ := f.sessions() // the command reports the error
	for _, c := range sessions {
		if !shortName.MatchString(name) {
			name = c.Names().ID(name)
		}
	}
	return name
}

// Names returns the agent's present display names. If it cannot get them, everything goes by its ID.
func (c *Session) Names() *names.Names {
	loaded, _ := names.Load(c.Ctx, c.API)
	return loaded
}

// SyncID returns the ID of the sync that has a system with the given ID, or else that ID.
func (c *Session) SyncID(id string) string {
	all := c.Names().Syncs
	if slices.ContainsFunc(all, func(s *names.Sync) bool { return s.Pact.Name == id }) {
		return id
	}
	for _, s := range all {
		if slices.Contains(s.Systems(), id) {
			return s.Pact.Name
		}
	}
	return id
}

// systemID returns the ID of the only system of the sync with the given ID, or else that ID. It fails if the sync has several.
func (c *Session) systemID(id string) (string, error) {
	loaded := c.Names()
	s := lists.Find(loaded.Syncs, func(s *names.Sync) bool { return s.Pact.Name == id })
	switch {
	case s == nil, loaded.SyncOf(id) != "":
		return id, nil
	case len(s.Systems()) == 1:
		return s.Systems()[0], nil
	}
	return "", render.Usagef("name one of the systems of %s: %s", s.Title, render.OrDash(strings.Join(s.Systems(), ", ")))
}
