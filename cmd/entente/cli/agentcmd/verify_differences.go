package agentcmd

import (
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/codes"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const outcomeDiffering = "differing"

// differenceRow is one difference of one record, with its explanation.
type differenceRow struct {
	Site    string `json:"site"`
	System  string `json:"system"`
	Key     string `json:"key"`
	Number  string `json:"number"`
	Record  string `json:"record"`
	Outcome string `json:"outcome"`
	Kind    string `json:"kind"`
	Field   string `json:"field"`
	Entry   string `json:"entry"`
	Reason  string `json:"reason"`
	Code    string `json:"code"`
	Detail  string `json:"detail"`
	Remedy  string `json:"remedy"`
	Repair  string `json:"repair"` // what --repair does, or "" if nothing
}

func (r *differenceRow) name() string { return cmp.Or(r.Number, r.Key, r.Record, "-") }

// what returns the part of the record that differs.
func (r *differenceRow) what() string {
	switch r.Kind {
	case "field", "reference":
		return r.Kind + " " + r.Field
	case "entry", "missing_entry", "extra_entry":
		return strings.ReplaceAll(r.Kind, "_", " ") + " " + r.Entry + " in " + r.Field
	}
	return strings.ReplaceAll(r.Kind, "_", " ")
}

// cause returns the reason, with its code if it has one.
func (r *differenceRow) cause() string {
	if r.Code == "" {
		return r.Reason
	}
	return r.Reason + " (" + r.Code + ")"
}

// explanation describes a reason. If repair is set and remedy is not, the remedy is --repair.
type explanation struct{ detail, remedy, repair string }

const remedyWait = "Nothing; the agent is working on it."

// explanations are keyed by a reason, which may be followed by a code, a kind or "outgoing".
var explanations = map[string]explanation{
	"unsent":                {"a change here was never reported to the agent", "", "send the change"},
	"unsent extra_record":   {"the binding selects the record, but it is not shared", "", "share the record"},
	"unsent extra_entry":    {"the entry was never sent", "", "send the entry"},
	"unsent missing_entry":  {"the entry was removed here, but the other sites still have it", "", "withdraw the entry"},
	"unsent missing_record": {"the system no longer returns the record", "", "send the delete if the system confirms it, or else open a hold"},
	"unwritten":             {"another site's change was not written here", "", "write the change"},
	"unwritten extra_record": {
		"another site deleted the record, but it is still here", "", "apply the binding's on_delete",
	},
	"unwritten missing_record": {"the shared record was never created here", "", "create the record"},
	"unwritten missing_entry":  {"another site's entry was never copied here", "", "add the entry"},
	"unwritten extra_entry":    {"the entry was withdrawn or is a duplicate, but is still here", "", "remove the entry"},
	"drifted": {
		"the value differs, although the agent took it for synced", "", "write the shared value; the local one stays in entente inbox --all",
	},
	"drifted overwritten.reaction": {
		"a rule of the system has replaced the shared value; that is not sent, so that it undoes no edit",
		"Edit the field on either side, or exempt the agent's account from the rule.", "write the shared value again",
	},
	"kept overwritten.reaction": {"the system has chosen this value by a rule of its own", "", ""},
	"kept overwritten.default":  {"the system has given the record its default", "", ""},
	"drifted outgoing":          {"the value differs, although the agent took it for sent", "", "send the local value"},
	"drifted entry":             {"the copy differs, although the agent took it for synced", "", "open a hold; a person must correct or accept the copy"},
	"held":                      {"", "", "retry; a person must act if the hold stays"},
	"unsupported":               {"the system cannot store the shared value; see entente doctor", "Change the system or the binding.", "nothing; a person must act"},
	"key_missing":               {"the key of the shared value has not arrived", "See entente explain key.missing.", "nothing until the key arrives"},
	"stalled":                   {"syncing the record keeps failing, and is retried", "See the system's error in entente status.", "nothing until the system recovers"},
	"paused":                    {"the change waits, because the system is paused", "Resume the system with entente sync resume SYSTEM.", "nothing until the system is resumed"},
	"withheld": {
		"the value came through another sync of this system, and does not pass on to this one",
		"Between your own systems, choose with entente sync edit NAME --pass-through=true or =false. To pass it to or from a partner, " +
			"add pass_to to the other sync's rules. Then repair.",
		"nothing; a person must choose",
	},
	"sending":      {"a change here is on its way to the other sites", remedyWait, ""},
	"writing":      {"another site's change is on its way here", remedyWait, ""},
	"waiting":      {"", remedyWait, ""},
	"unread":       {"the record could not be read", "Let the agent's account see it, or remove it from the binding.", ""},
	"kept":         {"the binding keeps this local value, or maps the shared one to it", "", ""},
	"edited":       {"a user has edited this one-way copy", "", "write the original's value; the local one stays in entente inbox --all"},
	"one_way":      {"the binding does not sync this in that direction", "", ""},
	"converted":    {"the system has the shared value in its own format, or as much of a text as fits", "", ""},
	"out_of_scope": {"the pair has ended, because one side no longer syncs the record", "", ""},
	"deleted_kept": {"another site deleted the record, and this copy is kept", "", ""},
	"excluded":     {"the binding leaves it out", "", ""},
	"accepted":     {"an operator has accepted the difference", "", ""},
}

// explainDifference fills in the sentences of a row.
func explainDifference(row *differenceRow, d *adminv1.RecordDifference, agent *Session, repaired bool) {
	e := cmp.Or(explanations[d.Reason+" "+d.Code], explanations[d.Reason+" "+d.Kind], explanations[d.Reason])
	if d.Outgoing {
		e = cmp.Or(explanations[d.Reason+" outgoing"], e)
	}
	row.Detail, row.Remedy, row.Repair = cmp.Or(d.Message, e.detail), e.remedy, e.repair
	switch entry, err := codes.Lookup(d.Code); {
	case d.Field != "" && (d.Reason == "unread" || d.Reason == "unsupported"):
		row.Remedy += " To accept it, run: " + agent.CommandLine("verify", row.System, "--ack", d.Field)
	case err == nil && (d.Reason == "held" || d.Reason == "unread"):
		row.Remedy = entry.Next
	case d.Reason == "held":
		row.Remedy = "See " + agent.CommandLine("inbox") + "."
	case e.remedy != "" || e.repair == "":
	case d.Reason == display.ReasonEdited:
		row.Remedy = "To restore the copy, run: " + agent.CommandLine("verify", row.System, "--last", "--repair")
	case !repaired:
		row.Remedy = "To " + e.repair + ", run: " + agent.CommandLine("verify", row.System, "--last", "--repair")
	case d.Reason == "drifted":
		row.Remedy = "The system changes the value when it is written. Change its rule or the mapping, or set the same value on both sides."
	default:
		row.Remedy = "The repair did not end it. See why with " + agent.CommandLine("record trace") + " RECORD."
	}
}

// eachDifference calls fn with each of the differences that the verifications have found.
func eachDifference(ctx context.Context, all scans, intended bool, fn func(differenceRow) error) error {
	for i, v := range verificationsOf(all) {
		err := v.EachRecord(ctx, intended, func(record *adminv1.DifferingRecord) error {
			for _, row := range rowsOf(all.agents[i], v.Scan, record) {
				if err := fn(row); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func verificationsOf(all scans) (list []display.Verification) {
	for i, v := range all.items {
		list = append(list, display.Verification{Scan: v, Agent: all.agents[i].API})
	}
	return list
}

func rowsOf(agent *Session, v *adminv1.Scan, record *adminv1.DifferingRecord) (rows []differenceRow) {
	base := differenceRow{Site: v.Site, System: v.System, Key: record.Key, Number: record.Number, Record: record.Record}
	for _, d := range record.Differences {
		row := base
		row.Outcome = strings.ToLower(strings.TrimPrefix(d.Outcome.String(), "OUTCOME_"))
		row.Kind, row.Field, row.Entry, row.Reason, row.Code = d.Kind, d.Field, d.Entry, d.Reason, d.Code
		explainDifference(&row, d, agent, v.Repaired)
		rows = append(rows, row)
	}
	if record.Omitted > 0 && len(rows) > 0 {
		base.Outcome, base.Kind, base.Reason = rows[len(rows)-1].Outcome, "record", "more"
		base.Detail = "the record has " + admin.Count(record.Omitted, "further difference")
		rows = append(rows, base)
	}
	return slices.Compact(rows) // the elements of one set
}

// flushLong ends the alignment after each page of rows, so that a long table is not kept in memory.
func flushLong(t *render.Text, rows int) error {
	if rows%adminrpc.MaxPageSize != 0 {
		return nil
	}
	return t.Flush()
}

// writeDifferences prints a table of the differences, followed by each remedy once.
func writeDifferences(ctx context.Context, w *render.Text, all scans, intended bool) error {
	var remedies []string
	rows := 0
	err := eachDifference(ctx, all, intended, func(row differenceRow) error {
		if rows++; rows == 1 {
			fmt.Fprintln(w)
			w.Row("SITE", "SYSTEM", "RECORD", "WHAT", "OUTCOME", "REASON", "DETAIL")
		}
		w.Row(row.Site, row.System, row.name(), row.what(), strings.ReplaceAll(row.Outcome, "_", " "), row.cause(), row.Detail)
		if row.Remedy != "" {
			remedies = lists.Add(remedies, row.cause()+": "+row.Remedy)
		}
		return flushLong(w, rows)
	})
	if rows == 0 {
		return err
	}
	if len(remedies) > 0 {
		fmt.Fprint(w, "\nremedies:\n")
	}
	for _, line := range remedies {
		fmt.Fprintln(w, "  "+render.OneLine(line))
	}
	return err
}

func writeDifferencesCSV(ctx context.Context, w io.Writer, all scans, intended bool) error {
	out := csv.NewWriter(w)
	header := []string{"site", "system", "key", "number", "record", "outcome", "kind", "field", "entry", "reason", "code", "detail", "remedy", "repair"}
	if err := out.WriteAll([][]string{header}); err != nil {
		return err
	}
	return eachDifference(ctx, all, intended, func(r differenceRow) error {
		cells := []string{r.Site, r.System, r.Key, r.Number, r.Record, r.Outcome, r.Kind, r.Field, r.Entry, r.Reason, r.Code, r.Detail, r.Remedy, r.Repair}
		return out.WriteAll([][]string{lists.Map(cells, inertCell)})
	})
}

// inertCell keeps a spreadsheet from running a cell as a formula, because others choose keys and messages.
func inertCell(text string) string {
	text = render.OneLine(text)
	if _, err := strconv.ParseFloat(text, 64); err != nil {
		return display.InertCell(text)
	}
	return text
}
