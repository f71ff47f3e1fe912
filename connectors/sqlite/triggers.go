package sqlite

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// SQLite has no session variables, but only one transaction writes at a time. The connector's has an entry with
// the owner agent, which it removes before it commits.
const (
	agentEntries = sqltable.CorrelationsTable + " WHERE owner = 'agent'"
	markSQL      = "INSERT INTO " + sqltable.CorrelationsTable + " VALUES ('agent', '', '')"
	unmarkSQL    = "DELETE FROM " + agentEntries
	guardSQL     = "NOT EXISTS (SELECT 1 FROM " + agentEntries + ")"
)

// triggersSQL also yields whether a trigger writes to a virtual table, such as a full-text index. That is never
// synced, so the trigger must run at each site.
const triggersSQL = `
SELECT name, sql, EXISTS (SELECT 1 FROM sqlite_schema v WHERE v.sql LIKE 'CREATE VIRTUAL TABLE%' AND instr(lower(t.sql), lower(v.name)))
FROM sqlite_schema t WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE ORDER BY name`

func (dl dialect) Triggers(ctx context.Context, s sqltable.Session, table *sqltable.Definition, run bool) (t sqlkit.Triggers, err error) {
	rows, err := s.Query(ctx, triggersSQL, table.Table)
	for _, r := range rows {
		trigger := sqlkit.Trigger{Name: r.Text(0), Effect: sqlkit.TriggerBlocks}
		switch {
		case strings.Contains(r.Text(1), sqltable.CorrelationsTable):
			trigger.Effect = sqlkit.TriggerGuarded
		case run || r.Int(2) == 1:
			trigger.Effect = sqlkit.TriggerRuns
		default:
			t.Setup = append(t.Setup, "DROP TRIGGER "+sqltable.Quote(trigger.Name), guardTrigger(r.Text(1)))
		}
		t.List = append(t.List, trigger)
	}
	if t.Setup != nil {
		t.Setup = slices.Concat([]string{"SAVEPOINT entente", dl.Syntax().CreateCorrelations}, t.Setup, []string{"RELEASE entente"})
	}
	t.Block("add WHEN " + guardSQL + " to each")
	return t, err
}

// token matches the words of a statement, and the strings, names and comments that may contain words.
var token = regexp.MustCompile("'[^']*'|\"[^\"]*\"|`[^`]*`|\\[[^]]*]|--.*|/\\*(?s:.*?)\\*/|\\.?[\\pL\\w$]+")

// guardTrigger adds guardSQL to a CREATE TRIGGER statement. See https://sqlite.org/lang_createtrigger.html.
func guardTrigger(create string) string {
	on, when := false, 0
	for _, at := range token.FindAllStringIndex(create, -1) {
		switch word := strings.ToUpper(create[at[0]:at[1]]); {
		case word == "ON":
			on = true
		case word == "WHEN" && when == 0:
			when = at[1]
		case word == "BEGIN" && when > 0:
			return create[:when] + " " + guardSQL + " AND (" + create[when:at[0]] + ") " + create[at[0]:]
		case word == "BEGIN" && on:
			return create[:at[0]] + " WHEN " + guardSQL + " " + create[at[0]:]
		}
	}
	return create
}
