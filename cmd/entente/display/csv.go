package display

import "github.com/entente-sync/entente/connectors/csv/formula"

// InertCell returns text that no spreadsheet evaluates, for a cell of a file whose delimiter is a comma.
func InertCell(text string) string { return formula.Escape(text, ",") }
