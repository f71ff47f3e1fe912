//go:build servers && long

package breakage

import (
	"fmt"
	"os/exec"
	"strings"

	"github.com/jackc/pgx/v5"
)

func databaseBreakages() []breakage {
	return []breakage{{
		name: "PostgreSQL password changed", systems: databasePair,
		inflict: alter("ALTER ROLE $role PASSWORD 'other'\n"+endSessions, "ALTER ROLE $role PASSWORD '"+password+"'"),
		want:    symptom{code: "system.unauthenticated", cause: "password authentication failed"},
	}, {
		name: "PostgreSQL SELECT revoked", systems: databasePair,
		inflict: alter("REVOKE SELECT ON orders FROM $role", "GRANT SELECT ON orders TO $role"),
		want:    symptom{code: "system.denied", cause: "permission denied for table orders"},
	}, {
		name: "PostgreSQL writes revoked", systems: databasePair,
		inflict: alter("REVOKE INSERT, UPDATE ON orders FROM $role", "GRANT INSERT, UPDATE ON orders TO $role"),
		want:    symptom{code: "system.denied", cause: "permission denied for table orders"}, also: []string{"create.refused"},
	}, {
		name: "PostgreSQL table locked", systems: databasePair,
		inflict: alter("BEGIN\nLOCK TABLE orders IN EXCLUSIVE MODE", "COMMIT"),
		want:    symptom{code: "system.unavailable", cause: "lock"},
	}, {
		name: "PostgreSQL column renamed", systems: databasePair,
		inflict: alter("ALTER TABLE orders RENAME remark TO note", "ALTER TABLE orders RENAME note TO remark"),
		want:    symptom{code: "system.needs_change", cause: "orders.remark (gone)"}, also: []string{"field.missing"},
	}, {
		name: "PostgreSQL new required column", systems: databasePair,
		inflict: alter("ALTER TABLE orders ADD region text NOT NULL DEFAULT ''\nALTER TABLE orders ALTER region DROP DEFAULT", "ALTER TABLE orders DROP region"),
		want:    symptom{code: "system.needs_change", cause: "region"}, also: []string{"create.refused"},
	}, {
		name: "PostgreSQL trigger cannot be skipped", systems: databasePair,
		inflict: alter(`CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
			CREATE TRIGGER audit BEFORE INSERT OR UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION pass()`,
			"GRANT SET ON PARAMETER session_replication_role TO $role"),
		want: symptom{code: "system.needs_change", cause: "audit"},
	}, {
		name: "PostgreSQL table unpublished", systems: databasePair,
		inflict: alter("ALTER PUBLICATION entente DROP TABLE orders", "ALTER PUBLICATION entente ADD TABLE orders"),
		want:    symptom{code: "system.needs_change", cause: "not published"},
	}, {
		name: "PostgreSQL slot dropped for good", systems: databasePair,
		inflict: alter("ALTER ROLE $role NOREPLICATION\n"+endSessions+"\nSELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()",
			"ALTER ROLE $role REPLICATION"),
		want: symptom{code: "system.needs_change", cause: "cannot use replication"},
	}}
}

const (
	password    = "choose-one"
	endSessions = "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = '$role'"
)

// alter runs statements in near's database, and others for the repair.
func alter(inflict, repair string) func(*scene) func() {
	return func(s *scene) func() {
		db := s.near.system.(*database)
		db.exec(inflict)
		return func() { db.exec(repair) }
	}
}

// database is a system on a real PostgreSQL, set up as in bench/e2e/legacy/testdata/share-a-database.md.
type database struct {
	scene *scene
	// name is also that of the agent's role.
	name, address, psql string
	// conn is the only session of the application and the administrator, so that its lock stops only the agent.
	conn *pgx.Conn
}

func databasePair(s *scene) (near, far system) {
	source := newDatabase(s, "far")
	source.exec("CREATE TABLE orders (id serial PRIMARY KEY, title text NOT NULL, remark text)")
	return newDatabase(s, "near"), source
}

func newDatabase(s *scene, name string) *database {
	server, err := s.world.postgres()
	must(s, err)
	db := &database{scene: s, name: fmt.Sprint(name, s.number), address: server.Addr, psql: server.Program("psql")}
	must(s, server.Exec(s.Context(), "CREATE DATABASE "+db.name, "CREATE ROLE "+db.name+" LOGIN PASSWORD '"+password+"'"))
	db.conn, err = pgx.Connect(s.Context(), db.url("postgres@")+"&default_query_exec_mode=simple_protocol")
	must(s, err)
	s.Cleanup(func() { _ = db.conn.Close(s.Context()) }) // the context has ended, which closes it at once
	return db
}

func (db *database) url(user string) string {
	return "postgres://" + user + db.address + "/" + db.name + "?sslmode=disable"
}

// exec runs statements, each of which is on a line of its own. $role stands for the agent's role.
func (db *database) exec(statements string) {
	for statement := range strings.Lines(strings.ReplaceAll(statements, "$role", db.name)) {
		_, err := db.conn.Exec(db.scene.Context(), statement)
		must(db.scene, err)
	}
}

// prepare runs the script of "config prepare".
func (db *database) prepare(own *site, pact string) {
	cmd := exec.CommandContext(db.scene.Context(), db.psql, "-q", "-v", "ON_ERROR_STOP=1", db.url("postgres@"))
	cmd.Stdin = strings.NewReader(own.agent.Entente("config", "prepare", "--from", "postgres", "--pact", pact))
	if out, err := cmd.CombinedOutput(); err != nil {
		db.scene.Fatalf("psql: %v: %s", err, out)
	}
}

func (db *database) pact() string { return fmt.Sprint("shop", db.scene.number) }

func (db *database) connection() (connector, secret string, flags []string) {
	return "postgres", password, []string{"--url", db.url(""), "--username", db.name}
}

func (db *database) invite(own *site, partner string) string {
	file := db.pact() + ".yaml"
	own.agent.Entente("config", "init", "--from", "postgres", "--new-pact", file, "--partner", partner)
	db.prepare(own, file)
	return own.agent.Entente("sync", "invite", partner, "--pact", file)
}

func (db *database) accept(own *site, code string) {
	own.agent.Entente("sync", "accept", code, "--yes")
	db.prepare(own, db.pact())
	own.agent.Entente("config", "init", "--from", "postgres", "--pact", db.pact())
}

// column returns the name of the table's nth column, or "". The application follows changes of the table.
func (db *database) column(n int) (name string) {
	const query = "SELECT coalesce(max(attname), '') FROM pg_attribute WHERE attrelid = 'orders'::regclass AND attnum = $1 AND NOT attisdropped"
	must(db.scene, db.conn.QueryRow(db.scene.Context(), query, n).Scan(&name))
	return name
}

func (db *database) create(title string) (key string) {
	insert := "INSERT INTO orders (title) VALUES ($1) RETURNING id::text"
	if added := db.column(4); added != "" {
		insert = "INSERT INTO orders (title, " + added + ") VALUES ($1, '') RETURNING id::text"
	}
	must(db.scene, db.conn.QueryRow(db.scene.Context(), insert, title).Scan(&key))
	return key
}

func (db *database) retitle(key, title string) {
	db.exec(fmt.Sprintf("UPDATE orders SET title = '%s' WHERE id = %s", title, key))
}

func (db *database) comment(key, text string) {
	db.exec(fmt.Sprintf("UPDATE orders SET %s = '%s' WHERE id = %s", db.column(3), text, key))
}

func (db *database) contents() []string {
	rows, err := db.conn.Query(db.scene.Context(), "SELECT concat_ws(' ', id, title, remark) FROM orders")
	must(db.scene, err)
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	must(db.scene, err)
	return lines
}
