package agentcmd

import (
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/cmd/entente/cli/assistant"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// NewMCP returns "entente mcp".
func NewMCP() *cobra.Command {
	var agents selector
	var values bool
	c := cmdutil.NewCommand("mcp", "Let your AI assistant find faults and draft changes",
		`Serve the Model Context Protocol on standard input and output, for an AI assistant that starts this command. The
assistant can read problems, traces, schemas and rules, and draft a change for you to apply. No tool changes anything
or returns a secret.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		agent, err := agents.session()
		if err != nil {
			return err
		}
		server := assistant.NewServer(agent.API, assistant.Options{Version: c.Root().Version, Values: values, Command: agent.CommandLine})
		if err := server.Run(c.Context(), &mcp.StdioTransport{}); c.Context().Err() == nil {
			return err
		}
		return nil // a signal has stopped the server
	}
	c.Flags().BoolVar(&values, "values", false, "also give the assistant field values, and the messages that may quote them")
	agents.add(c)
	return c
}

// addDraft adds the value of the flag --change, which may be empty, to a change.
func addDraft(change *adminv1.SyncChange, text string) error {
	if text == "" {
		return nil
	}
	draft := &adminv1.SyncChange{}
	if err := protojson.Unmarshal([]byte(text), draft); err != nil {
		return render.Usagef("--change: %w; copy the whole command from the assistant", err)
	}
	if !proto.Equal(draft, assistant.Edits(draft)) {
		return render.Usagef("--change may have only bindings, fields, follow, reason and revision; ask the assistant to propose it again")
	}
	if change.Reason != "" {
		draft.Reason = change.Reason
	}
	proto.Merge(change, draft)
	return nil
}
