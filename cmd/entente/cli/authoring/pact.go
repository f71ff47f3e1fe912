package authoring

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// NewPactInit returns "entente pact init".
func NewPactInit() *cobra.Command {
	var name, file string
	var members, extras []string
	var force bool
	c := cmdutil.NewCommand("init BUILTIN --members SITE,SITE", "Write the file of a built-in pact",
		"Write the file of a pact that is built into Entente. Edit it, and pass it to entente sync invite with --pact.\n"+
			"BUILTIN is the name of the pact. Available names: "+strings.Join(builtin.Names(), ", ")+".\n"+
			"Many connectors include a binding for such a pact, which entente config init writes, so you need not map fields by hand.")
	c.ValidArgs = builtin.Names()
	c.RunE = func(c *cobra.Command, args []string) error {
		sites := lists.Map(members, func(m string) crdt.Site { return crdt.Site(strings.TrimSpace(m)) })
		text, p, err := builtin.PactWith(args[0], extras, crdt.Pact(cmp.Or(name, args[0])), sites...)
		if err != nil {
			return render.UsageError(err)
		}
		if len(sites) < 2 {
			return render.Usagef("invalid pact: members: an invitation needs two sites; list yours and the partner's")
		}
		if file == "-" {
			_, err := c.OutOrStdout().Write(text)
			return err
		}
		file = cmp.Or(file, string(p.Name)+".yaml")
		if err := writeNewFiles(map[string][]byte{file: text}, force); err != nil {
			return err
		}
		summary := fmt.Sprintf("wrote pact %s to %s\nedit it if you like, and pass it to entente sync invite with --pact", p.Name, file)
		return render.Done(c, summary, "", map[string]string{"pact": string(p.Name), "file": file})
	}
	flags := c.Flags()
	flags.StringSliceVar(&members, "members", nil, "sites that share the pact, separated by commas")
	flags.StringSliceVar(&extras, "with", nil, "what else the ticket pact shares: "+strings.Join(builtin.ExtraNames(builtin.Ticket), ", "))
	flags.StringVar(&name, "name", "", "name of the pact (default BUILTIN)")
	flags.StringVar(&file, "save", "", "file to write; - prints the pact (default NAME.yaml)")
	flags.BoolVar(&force, "force", false, "overwrite an existing file")
	render.AddOutputFlag(c)
	cmdutil.RequireFlag(c, "members")
	return c
}
