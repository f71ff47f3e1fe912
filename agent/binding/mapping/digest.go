package mapping

import (
	"fmt"
	"io"
	"slices"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// WriteDigestInput writes to w every setting that decides how r converts values, so that the agent can notice a changed rule. w
// must be a hash. Neither the position nor the layout of the rule in its file affects the result.
func (r *Rule) WriteDigestInput(w io.Writer) {
	parts := []any{
		r.Field.Name, r.Field.Type, r.Locals, r.Direction, r.Default.Canonical(), r.FormatOverride, r.Zone.String(), r.Fallback,
		lists.SortedKeys(r.Except), r.Read.Definition(), r.Write.Definition(), r.Currency,
		fmt.Sprint(r.KeepUnmapped, r.ClearUnmapped, r.ByCategory, r.OptOut, r.Nested),
	}
	if r.Reapply {
		parts = append(parts, "reapply")
	}
	if r.JoinsLines {
		parts = append(parts, "joins lines")
	}
	if r.Scale > 0 {
		parts = append(parts, "scale", r.Scale.Format(1))
	}
	if r.Field.Exact {
		parts = append(parts, "exact", r.Field.Zone)
	}
	parts = append(parts, r.Table.sortedRows())
	if r.People != nil {
		parts = append(parts, r.People.Table.sortedRows())
	}
	_, _ = fmt.Fprintf(w, "%q", parts) // a hash never fails
	for _, part := range r.Parts {
		part.WriteDigestInput(w)
	}
}

// sortedRows returns an encoding of each row of t, which may be nil.
func (t *Table) sortedRows() (rows []string) {
	if t == nil {
		return nil
	}
	for _, row := range t.Rows {
		b := fmt.Append(row.Value.Append(nil), row.Kind != RowList)
		if row.isPair() {
			b = append(b, row.Kind...)
		}
		for _, tuple := range row.Tuples {
			b = appendTuple(b, tuple)
		}
		if row.Keep != nil {
			b = appendTuple(append(b, "keep"...), row.Keep)
		}
		rows = append(rows, string(b))
	}
	slices.Sort(rows)
	return rows
}
