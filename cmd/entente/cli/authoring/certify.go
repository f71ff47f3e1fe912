package authoring

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// certifyName is required in the name of the scope, and names the run's objects.
const certifyName = "entente-certify"

type certifyFlags struct {
	file, user, object string
	testSystem         string
	scope              []string
	dryRun             bool
	record             cmdutil.RecordFlag
}

func newConnectorCertify() *cobra.Command {
	var f certifyFlags
	c := cmdutil.NewCommand("certify CONNECTION[:SCOPE]", "Test a connector against your own system",
		"Run the conformance suite against a connection in the agent's configuration. It creates, edits and deletes about 100\n"+
			"records, so SCOPE must be a project, queue, repository or table made for this purpose: its name must contain\n"+
			"\""+certifyName+"\" (case and separators are ignored) or be ENTCERT. If the whole system is for tests, such as a\n"+
			"development store or a sandbox, confirm that with --test-system HOST; any scope, or none, is then accepted.\n"+
			"A case that deletes is skipped if the account may not do that. The exit code is 1 if a case fails.")
	c.RunE = func(c *cobra.Command, args []string) error { return f.run(c, config.ParsePart(args[0])) }
	cmdutil.AddAgentFileFlag(c, &f.file)
	flags := c.Flags()
	flags.StringVar(&f.user, "user", "", "a second connection to the same system with another account, for the cases about authors")
	flags.StringVar(&f.object, "object", "", "the record type; default: the connector's first")
	flags.StringArrayVar(&f.scope, "scope", nil, "another scope setting as KEY=VALUE; may be repeated")
	flags.StringVar(&f.testSystem, "test-system", "", "confirm that the whole system at this host is for tests")
	cmdutil.AddDryRunFlag(c, &f.dryRun, "show the plan and change nothing")
	f.record.Add(c)
	render.AddOutputFlag(c)
	return c
}

// certification is the JSON output of connector certify.
type certification struct {
	Connection string `json:"connection"`
	Connector  string `json:"connector"`
	Scope      string `json:"scope"`
	// Fields are the fields that the cases write.
	Fields []string `json:"fields"`
	// Deletes reports whether the run deletes its records at the end.
	Deletes bool `json:"deletes"`
	DryRun  bool `json:"dry_run,omitempty"`
	OK      bool `json:"ok"`
	conformance.Report
}

func (f *certifyFlags) run(c *cobra.Command, part config.Part) error {
	specs, err := all.SpecsFor(f.file)
	if err != nil {
		return err
	}
	rt := config.Runtime{Specs: specs, Log: slog.New(slog.NewTextHandler(c.ErrOrStderr(), nil))}
	if rt.Recorder, err = f.record.Start(rt.Log); err != nil {
		return render.EnvironmentError(err)
	}
	defer f.record.Report(c.ErrOrStderr())
	conn, err := config.OpenConnection(f.file, part.Connection, rt)
	if err != nil {
		return err
	}
	defer conn.Close()
	d := conformance.Driver{Spec: conn.Spec, Scope: conformance.Scope{Env: conn.Env}, Cleanup: true, SkipDeniedDeletes: true}
	d.WaitOutOverlap = conn.Spec.Name == "rest" || conn.Spec.Tier == connectors.TierExperimental // the other connectors know what their systems list
	if d.Scope.Object, err = f.objectConfig(conn.Spec, part, systemHost(conn.Env)); err != nil {
		return render.UsageError(err)
	}
	object, err := conn.Object(d.Scope.Object)
	if err != nil {
		return render.UsageError(err)
	}
	if object, err = connectors.Load(c.Context(), object); err != nil {
		return render.EnvironmentError(err)
	}
	userConn, err := config.OpenConnection(f.file, cmp.Or(f.user, part.Connection), rt)
	if err != nil {
		return err
	}
	defer userConn.Close()
	if d.Scope.Users, err = certifyUsers(c.Context(), conn, userConn, d.Scope.Object); err != nil {
		return render.UsageError(err)
	}
	if _, ok := conn.Connection.(connectors.WebhookParser); ok {
		d.Skip = map[string]string{"delete-evidence": "deletions may be reported only by webhooks, which this command does not receive"}
	}

	if d.Fields, err = certifyFields(c.Context(), &config.System{Name: part.Connection, Spec: conn.Spec, Object: object}); err != nil {
		return err
	}
	out := certification{
		Connection: part.Connection, Connector: conn.Spec.Name, Scope: part.Name, DryRun: f.dryRun, OK: true,
		Fields: append(d.Fields.Names(), lists.SortedKeys(d.Fields.OnCreate)...), Deletes: object.Capabilities().Deletes,
	}
	out.printPlan(c.ErrOrStderr(), conn.Spec, conn.Env.URL, object)
	if !f.dryRun {
		err = certify(c, d, &out)
	}
	if err == nil && render.Structured(c) {
		err = render.Print(c, out)
	}
	if err == nil && !out.OK {
		return render.Exit(render.ExitFailed)
	}
	return err
}

// certifyFields chooses the fields that the cases write.
func certifyFields(ctx context.Context, s *config.System) (conformance.Fields, error) {
	if _, ok := s.Object.(connectors.Discoverer); !ok { // it accepts any field
		return conformance.Fields{Text: "title"}, nil
	}
	schema, err := discoverFields(ctx, s)
	if err != nil {
		return conformance.Fields{}, err
	}
	fields, err := conformance.PickFields(schema)
	if err != nil {
		return fields, render.UsageError(err)
	}
	return fields, nil
}

// certify runs the suite and stores the outcome in out.
func certify(c *cobra.Command, d conformance.Driver, out *certification) error {
	w := c.OutOrStdout()
	if render.Structured(c) {
		w = io.Discard
	}
	var err error
	out.Report, err = conformance.Certify(c.Context(), d, func(r conformance.Result) { printCase(w, r) })
	records := fmt.Sprintf("%d records were created, and %d of them remain", out.Created, out.Remaining)
	if err != nil {
		return fmt.Errorf("the run did not finish (%s): %w", records, err)
	}
	if out.OK = out.Count(conformance.Failed) == 0; !out.OK {
		fmt.Fprintln(w, "\nThese cases failed:")
	}
	for _, r := range out.Results {
		if r.Status == conformance.Failed {
			printCase(w, r)
		}
	}
	fmt.Fprintf(w, "\n%d passed, %d failed, %d skipped. %s.\n",
		out.Count(conformance.Passed), out.Count(conformance.Failed), out.Count(conformance.Skipped), records)
	return nil
}

var nonAlphanumeric = regexp.MustCompile(`[^a-z0-9]`)

// isCertifyScope reports whether a scope's name dedicates it to certification.
func isCertifyScope(name string) bool {
	letters := func(s string) string { return nonAlphanumeric.ReplaceAllString(strings.ToLower(s), "") }
	return strings.Contains(letters(name), letters(certifyName)) || strings.EqualFold(name, "ENTCERT")
}

// systemHost returns the name by which --test-system confirms the system of a connection.
func systemHost(env connectors.Env) string {
	if u, err := url.Parse(env.URL); err == nil && u.Hostname() != "" {
		return u.Hostname()
	}
	return cmp.Or(env.URL, env.Name)
}

// objectConfig returns the object to test, provided that it is named for that purpose or that the user has
// confirmed that the system at host is for tests.
func (f *certifyFlags) objectConfig(spec connectors.Spec, part config.Part, host string) (connectors.ObjectConfig, error) {
	keys, confirmed := options.Describe(spec.Scope), f.testSystem != ""
	confirm := "if the whole system is for tests, add --test-system " + host
	switch {
	case confirmed && !strings.EqualFold(f.testSystem, host):
		return connectors.ObjectConfig{}, fmt.Errorf("--test-system: connection %s leads to %s, not to %s", part.Connection, host, f.testSystem)
	case len(keys) == 0 && !confirmed:
		return connectors.ObjectConfig{}, fmt.Errorf("connector %s has no scopes, so test records cannot be kept apart from real ones; %s", spec.Name, confirm)
	case len(keys) == 0 && part.Name != "":
		return connectors.ObjectConfig{}, fmt.Errorf("connector %s has no scopes; leave out :%s, and select a record type with --object", spec.Name, part.Name)
	case !confirmed && !isCertifyScope(part.Name):
		return connectors.ObjectConfig{}, fmt.Errorf("refusing to write test records to the %s %q; create a %[1]s whose name contains %[3]q or is ENTCERT, "+
			"and pass it as %s:NAME; or, %s. To write only one record, use entente doctor --trial", keys[0].Name, part.Name, certifyName, part.Connection, confirm)
	}
	scope := map[string]string{}
	if part.Name != "" {
		scope[keys[0].Name] = part.Name
	}
	for _, setting := range f.scope {
		key, v, ok := strings.Cut(setting, "=")
		if _, duplicate := scope[key]; !ok || duplicate {
			return connectors.ObjectConfig{}, fmt.Errorf("--scope %s: want KEY=VALUE with a key that is not set already", setting)
		}
		scope[key] = v
	}
	cfg, errs := config.ParseScope(spec, certifyName, f.object, scope)
	if len(errs) > 0 {
		return connectors.ObjectConfig{}, errs[0]
	}
	return cfg, nil
}

// certifyUsers returns the simulated users of the suite, who edit through userConn. Even with the
// same account they get their own connectors.Object, because an Object may leave its own writes out
// of Changes.
func certifyUsers(ctx context.Context, conn, userConn *config.Connection, cfg connectors.ObjectConfig) (conformance.Users, error) {
	if userConn.Spec.Name != conn.Spec.Name || userConn.Env.URL != conn.Env.URL {
		return conformance.Users{}, fmt.Errorf("--user: connection %s must have the same connector and url as %s", userConn.Env.Name, conn.Env.Name)
	}
	cfg.Name += "-user"
	object, err := userConn.Object(cfg)
	if err != nil {
		return conformance.Users{}, err
	}
	if object, err = connectors.Load(ctx, object); err != nil {
		return conformance.Users{}, err
	}
	users := conformance.UsersOf(object)
	users.SameAccount = userConn.Env.Name == conn.Env.Name
	return users, nil
}

func (r *certification) printPlan(w io.Writer, spec connectors.Spec, address string, object connectors.Object) {
	fmt.Fprintf(w, "Certifying %s in %s at %s.\n", r.Connector, cmp.Or(r.Scope, "the whole system"), address)
	fmt.Fprintf(w, "This creates about 100 records named \"conformance ...\" and writes the fields %s.\n", strings.Join(r.Fields, ", "))
	for _, name := range connectors.StandardCollections() {
		if object.Capabilities().Collections[name].Add {
			fmt.Fprintf(w, "It adds %s to some of them.\n", name)
		}
	}
	if r.Deletes {
		fmt.Fprintln(w, "It deletes these records at the end, and changes no others.")
	} else {
		fmt.Fprintln(w, "The connector cannot delete records, so they will remain. No other records are changed.")
	}
	if _, ok := object.(connectors.Acker); ok && spec.Setup.Address == connectors.AddressDatabase { // an Acker of files leaves nothing behind
		fmt.Fprintf(w, "The database keeps retaining changes in a replication slot, which can fill its disk.\n"+
			"Drop the slot afterward; see %sdocs/connectors/%s.md\n", render.RepositoryURL, r.Connector)
	}
	fmt.Fprintln(w)
}

func printCase(w io.Writer, r conformance.Result) {
	fmt.Fprintln(w, strings.TrimSpace(fmt.Sprintf("%-8s %-28s %s", r.Status, r.Name, r.Reason)))
	if r.Status != conformance.Failed {
		return
	}
	for _, failure := range r.Failures {
		fmt.Fprintf(w, "         %s\n", failure)
	}
	fmt.Fprintf(w, "         Why this matters: %s.\n", r.Why)
}
