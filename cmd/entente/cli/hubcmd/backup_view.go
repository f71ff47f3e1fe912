package hubcmd

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/state/command"
)

// shortDigest is the number of hexadecimal digits of a digest that tables show.
const shortDigest = 16

// backupView is the output of the commands that read a backup.
type backupView struct {
	Hub       string     `json:"hub"`
	Epoch     string     `json:"epoch"`
	Index     uint64     `json:"index"`
	Term      uint64     `json:"term"`
	Node      string     `json:"node"`
	Software  string     `json:"software"`
	Created   time.Time  `json:"created"`
	Voters    []string   `json:"voters"`
	Encrypted bool       `json:"encrypted"`
	Pacts     []pactView `json:"pacts,omitempty"`
	Registers uint64     `json:"registers,omitempty"`
	Authors   uint64     `json:"authors,omitempty"`
	History   uint64     `json:"history,omitempty"`
	Bytes     int64      `json:"bytes,omitempty"`
	SHA256    string     `json:"sha256,omitempty"`
}

type pactView struct {
	Pact      string `json:"pact"`
	Version   uint32 `json:"version"`
	Head      uint64 `json:"head"`
	Registers uint64 `json:"registers"`
	Authors   uint64 `json:"authors"`
	Digest    string `json:"digest"`
}

func newReportView(r *backup.Report) *backupView {
	return &backupView{
		Hub: r.Hub.String(), Epoch: r.Epoch.String(), Index: r.Index, Term: r.Term, Node: r.Node, Software: r.Software,
		Created: r.Created, Voters: r.Voters, Encrypted: r.Encrypted, Pacts: newPactViews(r.Meta.Pacts),
		Registers: r.Registers, Authors: r.Authors, History: r.History, Bytes: r.Bytes, SHA256: hex.EncodeToString(r.SHA256[:]),
	}
}

func newPactViews(digests []command.PactDigest) []pactView {
	out := []pactView{}
	for _, d := range digests {
		sum := d.Registers.Bytes()
		out = append(out, pactView{
			Pact: string(d.Pact), Version: d.Version, Head: uint64(d.Head), Registers: d.Registers.Count(),
			Authors: d.Authors.Count, Digest: hex.EncodeToString(sum[:]),
		})
	}
	return out
}

// show prints the view. The text form ends with footer.
func (v *backupView) show(c *cobra.Command, footer string) error {
	return render.Show(c, v, func(w *render.Text) {
		w.Row("hub", v.Hub)
		w.Row("epoch", v.Epoch)
		w.Row("log entry", fmt.Sprintf("%d (term %d)", v.Index, v.Term))
		w.Row("created", fmt.Sprintf("%s by node %s (%s)", v.Created.Format(time.RFC3339), v.Node, v.Software))
		w.Row("voters", strings.Join(v.Voters, " "))
		w.Row("encrypted", render.YesNo(v.Encrypted))
		fmt.Fprintln(w)
		w.Row("PACT", "VERSION", "HEAD", "REGISTERS", "AUTHORS", "DIGEST")
		for _, p := range v.Pacts {
			w.Row(p.Pact, p.Version, p.Head, p.Registers, p.Authors, p.Digest[:shortDigest])
		}
		fmt.Fprintln(w, footer)
	})
}
