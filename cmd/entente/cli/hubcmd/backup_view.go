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

	// Set only if the whole file was read.
	Registers uint64 `json:"registers,omitempty"`
	Authors   uint64 `json:"authors,omitempty"`
	History   uint64 `json:"history,omitempty"`
	Bytes     int64  `json:"bytes,omitempty"`
	SHA256    string `json:"sha256,omitempty"`
}

type pactView struct {
	Pact      string `json:"pact"`
	Version   uint32 `json:"version"`
	Head      uint64 `json:"head"`
	Registers uint64 `json:"registers"`
	Authors   uint64 `json:"authors"`
	Digest    string `json:"digest"`
}

func newBackupView(h *backup.Header) *backupView {
	return &backupView{
		Hub: h.Hub.String(), Epoch: h.Epoch.String(), Index: h.Index, Term: h.Term, Node: h.Node, Software: h.Software,
		Created: h.Created, Voters: h.Voters, Encrypted: h.Encrypted,
	}
}

func newReportView(r *backup.Report) *backupView {
	v := newBackupView(&r.Header)
	v.Pacts, v.Registers, v.Authors, v.History = newPactViews(r.Meta.Pacts), r.Registers, r.Authors, r.History
	v.Bytes, v.SHA256 = r.Bytes, hex.EncodeToString(r.SHA256[:])
	return v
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

// show prints the view. The text form ends with footer, unless it is empty.
func (v *backupView) show(c *cobra.Command, footer string) error {
	return render.Show(c, v, func(w *render.Text) {
		w.Row("hub", v.Hub)
		w.Row("epoch", v.Epoch)
		w.Row("log entry", fmt.Sprintf("%d (term %d)", v.Index, v.Term))
		w.Row("created", fmt.Sprintf("%s by node %s (%s)", v.Created.Format(time.RFC3339), v.Node, v.Software))
		w.Row("voters", strings.Join(v.Voters, " "))
		w.Row("encrypted", render.YesNo(v.Encrypted))
		if v.Pacts != nil {
			fmt.Fprintln(w)
			w.Row("PACT", "VERSION", "HEAD", "REGISTERS", "AUTHORS", "DIGEST")
			for _, p := range v.Pacts {
				w.Row(p.Pact, p.Version, p.Head, p.Registers, p.Authors, p.Digest[:shortDigest])
			}
		}
		if footer != "" {
			fmt.Fprintln(w, footer)
		}
	})
}
