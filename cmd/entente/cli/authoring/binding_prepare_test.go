//go:build servers

package authoring

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// untidyPostgres has what real schemas have: odd names, partitions, shared sequences, cycles and tables without a key.
const untidyPostgres = `
CREATE SCHEMA sales;
CREATE TYPE mood AS ENUM ('ok', 'it''s \ bad');
CREATE DOMAIN year AS integer;
CREATE SEQUENCE ids;
CREATE TABLE "user" (id int PRIMARY KEY DEFAULT nextval('ids'), "Name" text NOT NULL DEFAULT '', name varchar(20) UNIQUE, mood mood DEFAULT 'ok', team_id int);
CREATE TABLE users (id bigint PRIMARY KEY DEFAULT nextval('ids'), "Größe (cm)" numeric(5,2) DEFAULT -1.5, "名前" text, "order" year, seen timestamptz DEFAULT now());
CREATE TABLE "Order Items" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n smallint NOT NULL DEFAULT 1, twice int GENERATED ALWAYS AS (2 * n) STORED,
  token uuid DEFAULT gen_random_uuid(), tags text[] DEFAULT '{}', paid boolean NOT NULL DEFAULT false, code text DEFAULT md5('x'));
CREATE TABLE sales.team (id serial PRIMARY KEY, boss_id int REFERENCES "user" ON DELETE SET NULL);
ALTER TABLE "user" ADD FOREIGN KEY (team_id) REFERENCES sales.team DEFERRABLE INITIALLY DEFERRED;
CREATE TABLE team (code text NOT NULL UNIQUE);
CREATE TABLE user_team (user_id int REFERENCES "user" ON DELETE CASCADE, code text REFERENCES team (code), PRIMARY KEY (user_id, code));
CREATE TABLE a_table_with_a_name_that_is_as_long_as_postgresql_allows_it_one (id uuid PRIMARY KEY, user_id int, code text, FOREIGN KEY (user_id, code) REFERENCES user_team);
CREATE TABLE a_table_with_a_name_that_is_as_long_as_postgresql_allows_it_two (id date PRIMARY KEY);
CREATE TABLE payment (id serial, user_id int NOT NULL, day date NOT NULL) PARTITION BY RANGE (day);
CREATE TABLE payment_old PARTITION OF payment (PRIMARY KEY (id), FOREIGN KEY (user_id) REFERENCES "user") FOR VALUES FROM (MINVALUE) TO ('2020-01-01');
CREATE TABLE payment_new PARTITION OF payment (PRIMARY KEY (id)) DEFAULT;
CREATE TABLE likes (user_id int REFERENCES "user", team_id int REFERENCES sales.team);
CREATE VIEW names AS SELECT name FROM "user";
CREATE TRIGGER quiet BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
INSERT INTO "user" (name) VALUES ('ada');`

const untidyMySQL = `
CREATE TABLE MediaType (MediaTypeId int unsigned AUTO_INCREMENT PRIMARY KEY, Name varchar(40) NOT NULL DEFAULT 'it''s' UNIQUE, size enum('s', 'm') DEFAULT 'm');
CREATE TABLE order_items (id bigint unsigned AUTO_INCREMENT PRIMARY KEY, type_id int unsigned, paid tinyint(1) NOT NULL DEFAULT 0, note text,
  at datetime(3) DEFAULT CURRENT_TIMESTAMP(3), twice int AS (2 * paid), FOREIGN KEY (type_id) REFERENCES MediaType (MediaTypeId) ON DELETE CASCADE);
CREATE TABLE old (id int PRIMARY KEY) ENGINE = MyISAM;
CREATE TRIGGER pay BEFORE INSERT ON order_items FOR EACH ROW SET NEW.paid = 1;
INSERT INTO MediaType () VALUES ();`

// sqlSite is an agent's directory, and a database whose user starts with no privileges.
type sqlSite struct {
	*testing.T
	dir    string
	client []string // the administrator's command-line client
}

func newSQLSite(t *testing.T, name, connection string, client ...string) *sqlSite {
	s := &sqlSite{T: t, dir: t.TempDir(), client: client}
	s.must(os.WriteFile(filepath.Join(s.dir, "password"), []byte("secret"), 0o600))
	s.must(os.WriteFile(filepath.Join(s.dir, "agent.yaml"), fmt.Appendf(nil,
		"apiVersion: entente/v1\nkind: Agent\nmetadata: {site: %s, name: main}\nconnections:\n  my_db: {%s}\n", name, connection), 0o600))
	return s
}

const basicAuth = "auth: {method: basic, username: %[2]s, secret_file: password}"

func newPostgresSite(t *testing.T, server *pgtest.Server, name, database string) *sqlSite {
	s := newSQLSite(t, name, fmt.Sprintf(`connector: postgres, url: "postgres://%s/%s?sslmode=disable", `+basicAuth, server.Addr, database),
		server.Program("psql"), "-XAtq", "-v", "ON_ERROR_STOP=1", "postgres://postgres@"+server.Addr+"/"+database)
	s.must(server.Exec(t.Context(), "CREATE DATABASE "+database, "CREATE ROLE "+database+" LOGIN PASSWORD 'secret'"))
	return s
}

func newMySQLSite(t *testing.T, server *mysqltest.Server, name, database string) *sqlSite {
	host, port, _ := net.SplitHostPort(server.Addr)
	s := newSQLSite(t, name, fmt.Sprintf(`connector: mysql, url: "mysql://%s/%s?sslmode=disable", `+basicAuth, server.Addr, database),
		"mysql", "--no-defaults", "--default-character-set=utf8mb4", "-NB", "-uroot", "-h", host, "-P", port, database)
	s.must(server.Exec(t.Context(), fmt.Sprintf("CREATE DATABASE %s; CREATE USER %[1]s IDENTIFIED BY 'secret'", database)))
	_, _, err := s.try("prepare", "--pact", "none.yaml")
	_, grant, found := strings.Cut(fmt.Sprint(err), ": GRANT ")
	if !found {
		t.Fatalf("a user without privileges got the error %v", err)
	}
	s.sql("GRANT " + grant)
	return s
}

func (s *sqlSite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *sqlSite) sql(script string) string {
	s.Helper()
	c := exec.CommandContext(s.Context(), s.client[0], s.client[1:]...)
	c.Stdin = strings.NewReader(script)
	out, err := c.CombinedOutput()
	if err != nil {
		s.Fatalf("%v: %s\nin:\n%s", err, out, script)
	}
	return strings.TrimSpace(string(out))
}

func (s *sqlSite) try(command string, args ...string) (stdout, stderr string, err error) {
	var out, remarks strings.Builder
	c := newBindingInit()
	if command == "prepare" {
		c = newBindingPrepare()
	}
	c.SetOut(&out)
	c.SetErr(&remarks)
	c.SetArgs(slices.Concat([]string{"--agent", filepath.Join(s.dir, "agent.yaml"), "--from", "my_db"}, args))
	err = c.ExecuteContext(s.Context())
	return out.String(), remarks.String(), err
}

// run returns all output of a command.
func (s *sqlSite) run(command string, args ...string) string {
	s.Helper()
	stdout, stderr, err := s.try(command, args...)
	s.must(err)
	s.Logf("%s:\n%s%s", command, stderr, stdout)
	return stderr + stdout
}

// prepare pipes the output of "config prepare" to the client, after which nothing may be left to do.
func (s *sqlSite) prepare(pact string) string {
	s.Helper()
	script, remarks, err := s.try("prepare", "--pact", pact)
	s.must(err)
	s.Logf("prepare:\n%s%s", remarks, script)
	s.sql(script)
	if again, _, err := s.try("prepare", "--pact", pact); again != "" || err != nil {
		s.Errorf("the second run gave %v:\n%s", err, again)
	}
	return remarks + script
}

// join prepares the database and binds it, which must need no review.
func (s *sqlSite) join(pact string) string {
	s.Helper()
	out := s.prepare(pact)
	bound := s.run("init", "--pact", pact)
	if strings.Contains(bound, "UNSURE") || strings.Contains(bound, setup.PreventableCollision) {
		s.Errorf("config init needs a review:\n%s", bound)
	}
	return out
}

func (s *sqlSite) want(got string, parts ...string) {
	s.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			s.Errorf("missing %q in:\n%s", part, got)
		}
	}
}

func (s *sqlSite) read(name string) string {
	text, err := os.ReadFile(filepath.Join(s.dir, name))
	s.must(err)
	return string(text)
}

func TestPrepare(t *testing.T) {
	pg, err := pgtest.Start(15)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pg.Close)
	a := newPostgresSite(t, pg, "a", "source")
	a.sql(untidyPostgres)
	pact := filepath.Join(a.dir, "shop.yaml")
	a.want(a.run("init", "--new-pact", pact, "--partner", "b"), "binds 29 of 29 fields",
		"likes: not shared: ", `ALTER TABLE "public"."likes" ADD PRIMARY KEY (`, "names: not shared: a view",
		"users.quiet: the trigger "+string(sqlkit.TriggerBlocks))
	a.want(a.read("shop.yaml"), "user_id: {type: number, exact: true, to: user, required: true, column: {type: integer, position: 2, not_null: true}}")
	a.want(a.read("a-my-db-shop.yaml"), "name: my-db-shop-user-team,", "key: code", "on_delete: delete")
	if script := a.prepare(pact); strings.Contains(script, "ALTER SEQUENCE") || strings.Contains(script, "CREATE TABLE") {
		t.Errorf("the source is changed by:\n%s", script)
	}

	t.Run("empty", func(t *testing.T) {
		b := newPostgresSite(t, pg, "b", "empty")
		_, _, err := b.try("init", "--pact", pact)
		b.want(fmt.Sprint(err), "create them with entente config prepare --from my_db --pact shop")
		_, notes, _ := b.try("prepare", "--pact", pact)
		b.want(notes, "Order Items.code: ", "pg_dump --schema-only")
		b.join(pact)
		b.want(b.sql(`INSERT INTO "user" DEFAULT VALUES RETURNING *; INSERT INTO "Order Items" DEFAULT VALUES RETURNING id, n, tags, paid, token IS NULL;
			SELECT enum_range(NULL::mood); SELECT count(*) FROM pg_constraint WHERE contype = 'f'`),
			"1000000000|||ok|\n1000000000000000|1|{}|f|f\n"+`{ok,"it's \\ bad"}`+"\n5")
		b.sql(`ALTER TABLE users DROP COLUMN "名前"`)
		b.want(b.prepare(pact), `ALTER TABLE "public"."users" ADD COLUMN "名前" text;`)
	})
	t.Run("copy", func(t *testing.T) {
		b := newPostgresSite(t, pg, "b", "copy")
		b.sql(untidyPostgres + "INSERT INTO users (id) VALUES (1000000007)")
		b.want(b.run("init", "--pact", pact, "--save", "-"), "sales.team.id, user.id, users.id: the ids can collide", setup.PreventableCollision)
		b.join(pact)
		b.want(b.sql(`INSERT INTO "user" DEFAULT VALUES RETURNING id; INSERT INTO payment (user_id, day) VALUES (1, '2030-01-01') RETURNING id`), "1000000008\n1000000000")
	})
	t.Run("source's sequence", func(t *testing.T) {
		a := &sqlSite{t, a.dir, a.client}
		a.sql("INSERT INTO sales.team VALUES (5), (1000000000)")
		a.prepare(pact)
		a.want(a.sql("SELECT 'next ' || nextval('sales.team_id_seq'); SELECT setval('sales.team_id_seq', max(id)) FROM sales.team"), "next 6")
		a.prepare(pact)
		a.want(a.sql("SELECT 'next ' || nextval('sales.team_id_seq')"), "next 6")
	})
	t.Run("renumber", func(t *testing.T) {
		renumbered := filepath.Join(a.dir, "other.yaml")
		(&sqlSite{t, a.dir, a.client}).run("init", "--new-pact", renumbered, "--partner", "b", "--renumber", "--save", "-",
			"--reference", "a_table_with_a_name_that_is_as_long_as_postgresql_allows_it_one.user_id=user")
		b := newPostgresSite(t, pg, "b", "renumbered")
		b.join(renumbered)
		b.want(b.sql(`INSERT INTO sales.team DEFAULT VALUES RETURNING 'id ' || id || '.'`), "id 1.")
	})
	t.Run("apply", func(t *testing.T) {
		b := newPostgresSite(t, pg, "b", "applied")
		_, _, err := b.try("prepare", "--pact", pact, "--apply")
		b.want(fmt.Sprint(err), "permission denied", "--apply", "administrator")
		b.sql("ALTER ROLE applied SUPERUSER")
		b.want(b.run("prepare", "--pact", pact, "--apply")+b.run("prepare", "--pact", pact), "ran ", "needs no statement")
	})
	t.Run("plain", func(t *testing.T) { testPlainPact(newPostgresSite(t, pg, "b", "plain")) })
	t.Run("hostile", func(t *testing.T) { testHostilePact(newPostgresSite(t, pg, "b", "hostile"), "postgres") })
	t.Run("sqlite", func(t *testing.T) { testSQLite(t, pg, pact) })
	for _, flavor := range []mysqltest.Flavor{mysqltest.MySQL, mysqltest.MariaDB} {
		t.Run(string(flavor), func(t *testing.T) { testMySQL(t, flavor, pg, pact) })
	}
}

func testMySQL(t *testing.T, flavor mysqltest.Flavor, pg *pgtest.Server, postgresPact string) {
	server, err := mysqltest.Start(flavor)
	if errors.Is(err, mysqltest.ErrNotInstalled) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	b := newMySQLSite(t, server, "b", "from_postgres")
	b.join(postgresPact)
	b.want(b.sql("INSERT INTO user (id) VALUES (7); INSERT INTO user () VALUES (); SELECT id, mood FROM user ORDER BY id"), "7\tok\n1000000000\tok")
	testPlainPact(newMySQLSite(t, server, "b", "plain"))
	testHostilePact(newMySQLSite(t, server, "b", "hostile"), "mysql")

	wide := pactStart + "record: wide\ntable: {name: wide, dialect: postgres, site: a}\nfields:\n"
	for i := range 100 {
		wide += fmt.Sprintf("  c%d: {type: text, column: {type: character varying(255)}}\n", i)
	}
	b.must(os.WriteFile(filepath.Join(b.dir, "crm.yaml"), []byte(wide), 0o600))
	b.prepare(filepath.Join(b.dir, "crm.yaml"))

	a := newMySQLSite(t, server, "a", "source")
	a.sql(untidyMySQL)
	pact := filepath.Join(a.dir, "music.yaml")
	a.want(a.run("init", "--new-pact", pact, "--partner", "b"), "binds 9 of 9 fields", "old: not shared: it has no transactions", "the ids can collide")
	a.want(a.read("music.yaml"), `default: "it's"`, "generate: now", "on_delete: cascade")
	a.want(a.prepare(pact), "auto_increment_increment = 2", "auto_increment_offset = 1", "IF @entente_agent IS NULL")
	a.want(a.sql("INSERT INTO MediaType (Name) VALUES ('x'); SELECT max(MediaTypeId) FROM MediaType"), "1500000001")
	first := a.read("music.yaml")
	a.run("init", "--new-pact", pact, "--partner", "b", "--force", "--save", "-")
	a.want(a.read("music.yaml"), first) // partner_ids stays, although the counter has moved

	b = newPostgresSite(t, pg, "b", "from_"+strings.ToLower(string(flavor)))
	b.sql("CREATE TABLE media_type (media_type_id serial PRIMARY KEY, name varchar(10), size text)")
	b.want(b.join(pact), "media_type.name: to here: ")
	b.want(b.sql("INSERT INTO media_type DEFAULT VALUES RETURNING media_type_id"), "1000000000")

	b = newMySQLSite(t, server, "b", "from_mysql")
	b.want(b.join(pact), "auto_increment_offset = 2", "auto_increment_increment", "another server")
	b.want(b.sql("INSERT INTO MediaType () VALUES (); SELECT * FROM MediaType"), "1500000000\tit's\tm")
}

func testSQLite(t *testing.T, pg *pgtest.Server, postgresPact string) {
	if _, err := exec.LookPath("sqlite3"); err != nil {
		t.Skip(err)
	}
	newSite := func(name string) *sqlSite {
		file := filepath.Join(t.TempDir(), "shop.db")
		s := newSQLSite(t, name, fmt.Sprintf(`connector: sqlite, url: "file://%s"`, file), "sqlite3", "-bail", file)
		s.sql("VACUUM")
		return s
	}
	b := newSite("b")
	b.join(postgresPact)
	b.want(b.sql(`INSERT INTO user (id) VALUES (7); INSERT INTO user DEFAULT VALUES RETURNING id, mood`), "1000000000|ok")
	testPlainPact(newSite("b"))
	testHostilePact(newSite("b"), "sqlite")

	a := newSite("a")
	a.sql("CREATE TABLE Artist (id INTEGER PRIMARY KEY); CREATE TABLE album (id INTEGER PRIMARY KEY AUTOINCREMENT, artist_id INTEGER REFERENCES artist)")
	pact := filepath.Join(a.dir, "music.yaml")
	a.want(a.run("init", "--new-pact", pact, "--partner", "b"), "PostgreSQL", "negative")
	b = newPostgresSite(t, pg, "b", "from_sqlite")
	b.join(pact)
	b.want(b.sql("INSERT INTO album DEFAULT VALUES RETURNING id"), "-1000000000")
	b = newSite("b")
	b.sql(`CREATE TABLE users (id INTEGER PRIMARY KEY); CREATE TABLE [User] ([Id] INTEGER NOT NULL, CONSTRAINT [PK] PRIMARY KEY  ([Id])); INSERT INTO user VALUES (7)`)
	b.want(b.run("prepare", "--pact", postgresPact, "--apply"), "add AUTOINCREMENT to existing tables")
	b.want(b.sql("INSERT INTO user DEFAULT VALUES; INSERT INTO users DEFAULT VALUES; SELECT id FROM user UNION ALL SELECT id FROM users; PRAGMA integrity_check"),
		"7\n1000000000\n1000000000\nok")
	b = newSite("b")
	b.want(b.prepare(pact), "Artist.id, album.id: the ids cannot be kept apart")
}

const pactStart = "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: crm, version: 1}\nmembers: [a, b]\n"

// testPlainPact creates and binds the tables of a pact that describes none.
func testPlainPact(b *sqlSite) {
	pact := filepath.Join(b.dir, "crm.yaml")
	b.must(os.WriteFile(pact, []byte(pactStart+`record: contact
key: [email]
fields:
  email: {type: email, required: true}
  id: {type: text}
  account: {type: ref, to: account}
  reports_to: {type: ref}
  grade: {type: enum, values: [A+, A-, "true"]}
  about: {type: richtext}
  born: {type: date}
  seen: {type: datetime}
  vip: {type: bool}
  extra: {type: json}
  visits: {type: counter}
  phones: {type: items, fields: {number: {type: text}, of: {type: ref, to: account}}}
related:
  account:
    fields:
      name: {type: text, required: true}
      revenue: {type: decimal}
      seats: {type: number}
      budget: {type: money}
      office: {type: address}
      primary_contact: {type: ref, to: contact}
`), 0o600))
	b.join(pact)
	b.want(b.read("b-my-db-crm.yaml"), "account: account_id", "children: {phones: {parent: contact_id, table: contact_phones}}")
	b.want(b.sql("INSERT INTO contact (email) VALUES ('a@b.c'); SELECT count(*) FROM contact WHERE row_id > 0 AND row_id < 9"), "1")
}

// testHostilePact checks that no text of a pact is run by the database or its client.
func testHostilePact(b *sqlSite, dialect string) {
	b.sql("CREATE TABLE kept (id int PRIMARY KEY)")
	marker := filepath.Join(b.dir, "x")
	text := pactStart + "record: t\nprimary_key: [id]\ntable: {name: %q, dialect: " + dialect + ", site: a}\nfields:\n  id: {type: number, required: true}\n"
	text = fmt.Sprintf(text, "t\"`'; DROP TABLE kept; -- \\")
	for i, attack := range []string{`'); DROP TABLE kept; --`, `\'); DROP TABLE kept; --`, "x\\`); DROP TABLE kept; #", `"); DROP TABLE kept; /*`, `int); DROP TABLE kept; --`, `\! touch ` + marker, `:USER $$ \`} {
		text += fmt.Sprintf("  a%d: {type: text, column: {name: %q, type: text, default: %[2]q}}\n", i, attack)
		text += fmt.Sprintf("  b%d: {type: text, column: {type: %q, default: %[2]q}}\n", i, attack)
		text += fmt.Sprintf("  c%d: {type: text, column: {type: enum, type_name: %q, labels: [%[2]q]}}\n", i, attack)
		text += fmt.Sprintf("  d%d: {type: number, column: {type: bigint, default: %q}}\n", i, attack)
	}
	pact := filepath.Join(b.dir, "crm.yaml")
	b.must(os.WriteFile(pact, []byte(text), 0o600))
	b.prepare(pact)
	b.sql("SELECT * FROM kept")
	b.must(os.WriteFile(pact, []byte(pactStart+"record: ticket\ntable: {name: kept, dialect: mysql, site: a}\nfields: {title: {type: number, column: {name: id}}}\n"), 0o600))
	_, warnings, err := b.try("init", "--pact", pact)
	b.want(warnings+fmt.Sprint(err), "your table kept as the record type ticket", "your column kept.id as the field title", "add --yes")
	if _, err := os.Stat(marker); err == nil {
		b.Error("the client ran a command from the pact")
	}
}

func TestRenumberingNeedsTheReferencesWithoutAConstraint(t *testing.T) {
	if _, err := exec.LookPath("sqlite3"); err != nil {
		t.Skip(err)
	}
	file := filepath.Join(t.TempDir(), "shop.db")
	a := newSQLSite(t, "a", fmt.Sprintf(`connector: sqlite, url: "file://%s"`, file), "sqlite3", "-bail", file)
	a.sql(`CREATE TABLE customers (id INTEGER PRIMARY KEY AUTOINCREMENT, name text);
		CREATE TABLE payment (id INTEGER PRIMARY KEY AUTOINCREMENT, customer_id int, CustomerId int, tax_id int)`)
	pact := filepath.Join(a.dir, "shop.yaml")
	args := []string{"--new-pact", pact, "--partner", "b", "--renumber", "--save", "-"}
	_, _, err := a.try("init", args...)
	a.want(fmt.Sprint(err), "UNSURE", "add --reference payment.customer_id=customers --reference payment.CustomerId=customers, and")

	args = append(args, "--reference", "payment.customer_id=customers", "--reference", "payment.CustomerId=")
	_, _, err = a.try("init", append(args, "--existing", "merge")...)
	a.want(fmt.Sprint(err), "--existing: invalid value")
	out := a.run("init", append(args, "--existing", "link", "--on-initial-sync", "prefer a")...)
	a.want(out, "customer_id=customers", "share_number: true", "on_initial_sync: prefer a\non_existing: link\nfields:", "  customer: customer_id\n")
	a.want(a.read("shop.yaml"), "customer: {type: ref, to: customer", "customer_id: {type: number")
}
