//go:build servers || deploy

package helm

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// consoleValues enables the console's Service.
const consoleValues = "console.service.enabled=true,config.console.listen=:7490,config.console.url=https://entente.acme.example,config.console.behind_proxy=true"

// agentValues returns Helm's flags for the least values, followed by flags.
func agentValues(t *testing.T, flags ...string) []string {
	return append([]string{"-f", rig.Root(t, "bench/deploy/helm/testdata/agent.yaml")}, flags...)
}

// allAgentValues is like agentValues with every part of the chart enabled.
func allAgentValues(t *testing.T, flags ...string) []string {
	return append(agentValues(t, "-f", rig.Root(t, "bench/deploy/helm/testdata/agent-all.yaml")), flags...)
}

func renderWholeAgent(t *testing.T, flags ...string) deploytest.Objects {
	t.Helper()
	const apis = "monitoring.coreos.com/v1/ServiceMonitor,monitoring.coreos.com/v1/PrometheusRule"
	return deploytest.RenderChart(t, agentChart, "agent", allAgentValues(t, append(flags, "--api-versions", apis)...)...)
}

func TestAgentChartLint(t *testing.T) {
	t.Parallel()
	rig.Run(t, "", rig.Tool(t, "helm"), append([]string{"lint", "--strict", deploytest.Chart(t, agentChart)}, agentValues(t)...)...)
	rig.Run(t, "", rig.Tool(t, "helm"), "lint", "--strict", deploytest.Chart(t, agentChart), "--set", "site=acme")
}

func TestAgentChartConfig(t *testing.T) {
	t.Parallel()
	objects := renderWholeAgent(t)
	path := filepath.Join(t.TempDir(), "agent.yaml")
	rig.WriteFile(t, path, objects.Find(t, "ConfigMap", "agent").Get("data", "agent.yaml").(string))
	specs, err := all.Specs()
	agentMust(t, err)
	settings, err := cmdutil.Settings(path, specs)
	agentMust(t, err)
	for key, want := range map[string]string{
		"metadata.site":                        "acme",
		"spool_bytes":                          "2147483648",
		"webhooks.public_url":                  "https://entente.acme.example",
		"hubs.east.credentials":                "/etc/entente/hubs/east",
		"hub.proxy.password_file":              "/etc/entente/files/secret/proxy/password",
		"connections.jira.ca":                  "/etc/entente/files/configMap/acme-ca/ca.crt",
		"connections.jira.webhook.secret_file": "/etc/entente/files/secret/jira/webhook",
	} {
		if !slices.ContainsFunc(settings, func(s configfile.Setting) bool { return s.Key == key && fmt.Sprint(s.Value) == want }) {
			t.Errorf("%s is not %s in %v", key, want, settings)
		}
	}
	pod := objects.Find(t, "StatefulSet", "").Get("spec", "template")
	for _, s := range settings {
		if file, ok := strings.CutPrefix(fmt.Sprint(s.Value), "/etc/entente/files/"); ok && !strings.Contains(fmt.Sprint(pod), "path:"+file+"]") {
			t.Errorf("the pod does not mount the file of %s", s.Key)
		}
	}
	for _, want := range []string{"mountPath:/etc/entente/hubs/east name:hub-0 ", "name:hub-0 secret:map[defaultMode:288 secretName:acme-east]"} {
		if !strings.Contains(fmt.Sprint(pod), want) {
			t.Errorf("the pod lacks %q for the further hub", want)
		}
	}
	for _, kind := range []string{"Ingress", "NetworkPolicy", "ServiceMonitor"} {
		objects.Find(t, kind, "")
	}
	if objects.Find(t, "PrometheusRule", "").Get("spec", "groups", 0, "rules", 0) == nil {
		t.Error("the PrometheusRule has no rules")
	}

	// The pod is replaced only for a setting that the agent cannot reload.
	for flag, wantRestart := range map[string]bool{
		"config.connections.jira.poll=1m,bindings.people=kind: People": false,
		"config.console.listen=127.0.0.1:7490":                         true,
	} {
		changed := renderWholeAgent(t, "--set", flag).Find(t, "StatefulSet", "").Get("spec", "template")
		if restart := !reflect.DeepEqual(pod, changed); restart != wantRestart {
			t.Errorf("--set %s: restart is %v", flag, restart)
		}
	}
}

func TestAgentChartConsole(t *testing.T) {
	t.Parallel()
	objects := deploytest.RenderChart(t, agentChart, "agent", agentValues(t, "--set", consoleValues+",console.ingress.enabled=true")...)
	ingress := objects.Find(t, "Ingress", "agent-console")
	for _, c := range []struct{ got, want any }{
		{ingress.Get("spec", "rules", 0, "host"), "entente.acme.example"},
		{ingress.Get("spec", "rules", 0, "http", "paths", 0, "backend", "service", "name"), "agent-console"},
		{objects.Find(t, "Service", "agent-console").Get("spec", "ports", 0), "map[name:console port:7490 targetPort:console]"},
		{objects.Find(t, "StatefulSet", "").Get("spec", "template", "spec", "containers", 0, "ports", 1), "map[containerPort:7490 name:console]"},
		{objects.Find(t, "NetworkPolicy", "").Get("spec", "ingress", 1, "ports", 0, "port"), "console"},
	} {
		if fmt.Sprint(c.got) != c.want {
			t.Errorf("got %v, want %v", c.got, c.want)
		}
	}
}

// A user who provides files is led from one required setting to the next.
func TestAgentChartRequiredValues(t *testing.T) {
	t.Parallel()
	var flags []string
	for _, step := range []struct{ want, set string }{
		{"site is not set; use", "site=acme,bindings.people=kind: People"},
		{"credentials.existingSecret is not set; run", "credentials.existingSecret=keys"},
		{"config.hub.addresses is empty; copy", "config.hub.addresses={hub:7443}"},
		{"config.connections is empty; add", "config.connections.a.connector=jira,config.connections.a.url=https://a"},
	} {
		if _, err := deploytest.TryRenderChart(t, agentChart, "agent", flags...); err == nil || !strings.Contains(err.Error(), step.want) {
			t.Errorf("got %v, want an error with %q", err, step.want)
		}
		flags = append(flags, "--set", step.set)
	}
	deploytest.RenderChart(t, agentChart, "agent", flags...)
}

// For an agent that is set up in the console, the keys of config become environment variables. The agent must understand each.
func TestAgentChartOverrides(t *testing.T) {
	values := filepath.Join(t.TempDir(), "values.yaml")
	rig.WriteFile(t, values, `
site: acme
webhooks: {enabled: true, publicURL: "https://hooks.example"}
config:
  spool_bytes: 2147483648
  notifications: {allow_private: true, slack: {url_file: {secretName: slack, key: url}}}
  console: {oidc: {issuer: "https://id.example", client_id: "007", admins: [ana@acme.example, "group:it"]}}
`)
	var container struct {
		Env []struct{ Name, Value string }
	}
	deploytest.RenderChart(t, agentChart, "agent", "-f", values).Find(t, "StatefulSet", "").Decode(t, &container, "spec", "template", "spec", "containers", 0)
	path := filepath.Join(t.TempDir(), "agent.yaml")
	rig.WriteFile(t, path, "apiVersion: entente/v1\nkind: Agent\nmetadata: {site: acme, name: main}\ndir: data\nhub: {addresses: [\"127.0.0.1:7443\"]}\n")
	for _, v := range container.Env {
		t.Setenv(v.Name, v.Value)
	}
	settings, err := cmdutil.Settings(path, nil)
	agentMust(t, err)
	for key, want := range map[string]string{
		"metrics":                      ":9444",
		"console.listen":               "127.0.0.1:7490",
		"console.oidc.client_id":       "007",
		"console.oidc.admins":          "[ana@acme.example group:it]",
		"spool_bytes":                  "2147483648",
		"notifications.allow_private":  "true",
		"notifications.slack.url_file": "/etc/entente/files/secret/slack/url",
		"webhooks.listen":              ":8080",
		"webhooks.public_url":          "https://hooks.example",
	} {
		if !slices.ContainsFunc(settings, func(s configfile.Setting) bool { return s.Key == key && fmt.Sprint(s.Value) == want }) {
			t.Errorf("%s is not %s in %v", key, want, settings)
		}
	}
}

func TestAgentChartBadValuesForTheConsole(t *testing.T) {
	for set, want := range map[string]string{
		"config.connections.a.connector=jira,config.connections.a.url=https://a": "to use the console instead, remove config.connections",
		"config.hub.addresses={hub:7443}":                                        "set hubToken.existingSecret",
		"partners.service.enabled=true,hubToken.existingSecret=a":                "partners.service.enabled has no hub",
		"backups.restoreWithSecret=a":                                            "has nothing to restore",
		"webhooks.enabled=true":                                                  "webhooks.publicURL is not set",
		`config.console.oidc.issuer=https://a,config.console.oidc.client_id=a,config.console.oidc.admins={group:a\,b}`: "has a comma",
	} {
		t.Run(set, func(t *testing.T) {
			t.Parallel()
			if _, err := deploytest.TryRenderChart(t, agentChart, "agent", "--set", "site=acme,"+set); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an error with %q", err, want)
			}
		})
	}
}

func TestAgentChartBadValues(t *testing.T) {
	const tracker = "config.connections.tracker."
	for set, want := range map[string][]string{
		"replicas=2":                          {"replicas is more than 1", "let Kubernetes restart the agent"},
		"backups.existingClaim=backups":       {"backups ", "credentials.existingSecret"},
		"replica=2":                           {"'replica' not allowed"},
		"config.dir=/data":                    {"/config", "'dir' not allowed"},
		"config.hubs.east.addresses={e:7443}": {"credentials.hubs.east is not set", "agent join TOKEN --name east"},
		"log.level=loud":                      {"/log/level", "'debug'"},
		tracker + "auth.secret_file=hunter2":  {"/config/connections/tracker/auth/secret_file", "want object"},
		tracker + "options.deployment=clod":   {"/config/connections/tracker/options/deployment", "'cloud'"},
		tracker + "webhook.register=true":     {"tracker.webhook has no listener", "webhooks.enabled=true"},
		"console.ingress.enabled=true":        {"console.ingress.enabled has no Service"},
		"console.service.enabled=true":        {"console.service.enabled has no listener", "behind_proxy"},
		"bindings.jira=jira.yaml":             {"bindings.jira is not", "--set-file"},
		"proxy.url=http://a:b@proxy":          {"proxy.url contains credentials", "extraEnv"},
		"metrics.serviceMonitor.enabled=true": {"metrics.serviceMonitor.enabled needs the Prometheus Operator"},

		"webhooks.enabled=true,webhooks.ingress.enabled=true": {"webhooks.ingress.host is not set"},
	} {
		t.Run(set, func(t *testing.T) {
			t.Parallel()
			_, err := deploytest.TryRenderChart(t, agentChart, "agent", agentValues(t, "--set", set)...)
			for _, text := range want {
				if err == nil || !strings.Contains(err.Error(), text) {
					t.Errorf("got %v, want an error with %q", err, text)
				}
			}
		})
	}
}
