package doctor

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	hubadmin "github.com/entente-sync/entente/hub/admin"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// callTimeout limits each request, because a bundle is often made of a process that hangs.
const callTimeout = 10 * time.Second

// BundleOptions selects what Collect reads.
type BundleOptions struct {
	// File is the configuration file of the agent or hub node.
	File string
	// Version describes this program. It is encoded as JSON.
	Version any
	Doctor  Options
	// Log is the process's log in the text or JSON format, or nil.
	Log io.Reader
}

// Bundle is the collected files. Its JSON form is the manifest.
type Bundle struct {
	Format  int       `json:"format"`
	Created time.Time `json:"created"`
	// Kind is configfile.KindAgent or configfile.KindHub, or "" if the configuration cannot be decoded.
	Kind  string       `json:"kind"`
	Files []BundleFile `json:"files"`
}

// BundleFile is one file of a bundle, or the record of a failure to collect it.
type BundleFile struct {
	Name     string `json:"name"`
	Contains string `json:"contains"`
	// Failed is an error code if the file is missing. Err is the cause, which stays out of the bundle.
	Failed string `json:"failed,omitempty"`
	Err    error  `json:"-"`

	content []byte
}

// CollectBundle gathers what is available. It changes nothing, and the process need not be running.
func CollectBundle(ctx context.Context, o BundleOptions) *Bundle {
	b := &Bundle{Format: 1, Created: time.Now().UTC()}
	b.addJSON("version.json", "the version of the program that made this bundle", o.Version, nil)
	settings, err := cmdutil.Settings(o.File, o.Doctor.Specs)
	b.addJSON("config.json", "the effective settings, with paths and free text masked", redactSettings(settings), err)
	if socket, err := hubconfig.HubSocket(o.File); err == nil {
		b.Kind = configfile.KindHub
		b.addProcess(ctx, adminrpc.NewClient(socket, "hub node"))
		b.addHub(ctx, hubadmin.NewClient(socket))
	} else if socket, err := config.AgentSocket(o.File); err == nil {
		b.Kind = configfile.KindAgent
		b.addProcess(ctx, adminrpc.NewClient(socket, "agent"))
		b.addAgent(ctx, admin.NewClient(socket))
	}
	b.addJSON("doctor.json", "the results of entente doctor, with quoted text masked", redactFindings(run(ctx, o.File, o.Doctor)), nil)
	if o.Log != nil {
		lines, err := redactLog(o.Log)
		b.add("log.jsonl", "the end of the log, with error texts reduced to their codes", lines, err)
	}
	return b
}

func (b *Bundle) addProcess(ctx context.Context, client *adminrpc.Client) {
	get := func(name, contains, path string) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		content, err := client.Get(ctx, path)
		b.add(name, contains, content, err)
	}
	get("goroutines.txt", "the call stacks of all goroutines, without arguments", adminrpc.PathGoroutines)
	get("heap.pprof", "the sizes and call stacks of allocations, without their content", adminrpc.PathHeap)
	get("metrics.txt", "the Prometheus metrics", adminrpc.PathMetrics)
}

func (b *Bundle) addAgent(ctx context.Context, api *admin.API) {
	addMessage(ctx, b, "status.json", "the state of the hub connection, pacts and systems, and the number of conflicts", api.Status)
	addMessage(ctx, b, "pacts.json", "the state, version and members of each pact", func(ctx context.Context) (proto.Message, error) {
		pacts, err := api.Pacts(ctx)
		return &adminv1.ListPactsResponse{Pacts: pacts}, err
	})
	addMessage(ctx, b, "inbox.json", "the number of waiting changes by system, field name and code", func(ctx context.Context) (proto.Message, error) {
		resp, err := api.ListInbox(ctx, &adminv1.ListInboxRequest{All: true})
		for _, item := range resp.GetItems() {
			item.Values, item.Example = nil, nil
		}
		return resp, err
	})
}

func (b *Bundle) addHub(ctx context.Context, client *hubadmin.Client) {
	addMessage(ctx, b, "members.json", "the hub's health, and its nodes with their roles and lag", client.Members)
	addMessage(ctx, b, "pacts.json", "the state, members and size of each pact", client.Pacts)
	addMessage(ctx, b, "digests.json", "this node's position and digest for each pact", client.Digests)
}

// addMessage adds the allowed fields of an admin call's response.
func addMessage[M proto.Message](ctx context.Context, b *Bundle, name, contains string, call func(context.Context) (M, error)) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var text json.RawMessage
	m, err := call(ctx)
	if err == nil {
		text, err = redactMessage(m)
	}
	b.addJSON(name, contains, text, err)
}

func (b *Bundle) addJSON(name, contains string, v any, err error) {
	var text []byte
	if err == nil {
		text, err = json.MarshalIndent(v, "", "  ")
	}
	b.add(name, contains, append(text, '\n'), err)
}

func (b *Bundle) add(name, contains string, content []byte, err error) {
	f := BundleFile{Name: name, Contains: contains, Err: err, content: content}
	if err != nil {
		f.Failed = cmp.Or(append(codesIn(err.Error()), "cli.failed")...)
	}
	b.Files = append(b.Files, f)
}

// Write writes the bundle as a ZIP archive, which starts with manifest.json.
func (b *Bundle) Write(w io.Writer) error {
	manifest, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return err
	}
	archive := zip.NewWriter(w)
	for _, f := range append([]BundleFile{{Name: "manifest.json", content: append(manifest, '\n')}}, b.Files...) {
		if f.Err != nil {
			continue
		}
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: f.Name, Method: zip.Deflate, Modified: b.Created})
		if err != nil {
			return err
		}
		if _, err := entry.Write(f.content); err != nil {
			return err
		}
	}
	return archive.Close()
}
