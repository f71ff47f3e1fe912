package config

import (
	"cmp"
	"encoding"
	"net"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/failover"
	"github.com/entente-sync/entente/agent/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Setting is the effective value of one key, and its source.
type Setting struct {
	Key string `json:"key"` // such as hub.addresses
	// Value is nil if the key is unset. Secrets are masked with ***.
	Value any `json:"value"`
	// Origin is FILE:LINE, "environment NAME" or "default".
	Origin string `json:"origin"`
}

// Settings returns the effective settings of an agent or hub node, including environment overrides
// and defaults. It reads no other file.
func Settings(path string, specs map[string]connectors.Spec) ([]Setting, error) {
	r, file, err := openAny(path, specs)
	if err != nil {
		return nil, err
	}
	switch in := file.(type) {
	case *hubFile:
		in.setDefaults(r)
	case *agentFile:
		in.setDefaults()
	}
	return settings(r, file)
}

// MetricsAddress returns the key metrics of an agent's or hub node's file, which may be "". It reads
// no other file.
func MetricsAddress(path string) (string, error) {
	r, _, err := openAny(path, nil)
	if err != nil {
		return "", err
	}
	n, _ := r.doc.Get("/metrics")
	address, _ := n.Text()
	return address, nil
}

// setDefaults fills in unset values.
func (in *agentFile) setDefaults() {
	in.Console.setDefaults()
	in.Admin = cmp.Or(in.Admin, AdminSocket(in.Dir))
	in.JournalDays = cmp.Or(in.JournalDays, int(spec.DefaultJournalRetention/(24*time.Hour)))
	in.Failover.Timeout = cmp.Or(in.Failover.Timeout, failover.DefaultTimeout)
	in.JournalBytes = cmp.Or(in.JournalBytes, spec.DefaultJournalBytes)
	in.SpoolBytes = cmp.Or(in.SpoolBytes, spec.DefaultSpoolBytes)
	for name, s := range in.Connections {
		s.Poll, s.Timeout = cmp.Or(s.Poll, spec.DefaultPoll), cmp.Or(s.Timeout, connectors.DefaultTimeout)
		s.IdlePoll, s.Concurrency = cmp.Or(s.IdlePoll, spec.IdlePollFactor*s.Poll), cmp.Or(s.Concurrency, spec.DefaultConcurrency)
		s.Sweep, s.AmbiguousWait = cmp.Or(s.Sweep, spec.DefaultSweep), cmp.Or(s.AmbiguousWait, spec.DefaultAmbiguousWait)
		in.Connections[name] = s
	}
}

func (in *hubFile) setDefaults(r *reader) {
	in.Console.setDefaults()
	c := hub.Config{Limits: in.Limits.load(r), Timing: in.Timing.load(r), Sizes: in.Storage.load(r)}
	if in.Listen.Nodes != "" {
		c.NodeListener = &net.TCPListener{} // selects the longer timeouts of a multi-node hub
	}
	c = c.WithDefaults()
	in.Admin = cmp.Or(in.Admin, AdminSocket(in.Dir))
	l, t, s := &c.Limits, &c.Timing, &c.Sizes
	in.Limits = limitsFile{
		OpsPerSecond: int64(l.OpsPerSecond), BytesPerSecond: int64(l.BytesPerSecond), PactOpsPerSecond: int64(l.PactOpsPerSecond),
		PactBytesPerSecond: int64(l.PactBytesPerSecond), QueueBytes: int64(l.QueueBytes), PactQueueBytes: int64(l.PactQueueBytes),
		AttachmentBytesPerSecond: int64(l.AttachmentBytesPerSecond),
	}
	in.Timing = timingFile{
		HeartbeatTimeout: t.HeartbeatTimeout, RPCTimeout: t.RPCTimeout, AuditInterval: t.AuditInterval, ScrubInterval: t.ScrubInterval,
		CheckpointInterval: t.CheckpointInterval, FeedHeartbeat: t.FeedHeartbeat, DrainTimeout: t.DrainTimeout, DiskStallTimeout: t.DiskStallTimeout,
		AgentCertificateLifetime: t.AgentCertificateLifetime,
	}
	ballast := max(s.Ballast, 0)
	in.Storage = storageFile{
		CheckpointBytes: s.Checkpoint, TrailingLogBytes: s.TrailingLog, SegmentBytes: int64(s.Segment), MemTableBytes: s.MemTable,
		ReserveBytes: s.Reserve, BallastBytes: &ballast,
	}
}

func settings(r *reader, in any) ([]Setting, error) {
	if err := r.err(); err != nil {
		return nil, err
	}
	var out []Setting
	flatten(r.doc, reflect.ValueOf(in), "", &out)
	return out, nil
}

// flatten appends every setting in v to out, in field order.
func flatten(doc *yamlfile.Document, v reflect.Value, path string, out *[]Setting) {
	t := v.Type()
	switch {
	case t.Kind() == reflect.Pointer && !v.IsNil():
		flatten(doc, v.Elem(), path, out)
		return
	case t == reflect.TypeFor[yamlfile.Node]():
		flattenNode(doc, v.Interface().(yamlfile.Node), path, out)
		return
	case t == reflect.TypeFor[secretFile]():
		appendSetting(doc, path, "*** (in "+v.Interface().(secretFile).File+")", out)
		return
	case t.Kind() == reflect.Struct && !reflect.PointerTo(t).Implements(textType):
		for i := range t.NumField() {
			if name := yamlKey(t.Field(i)); name != "" {
				flatten(doc, v.Field(i), yamlfile.Join(path, name), out)
			}
		}
		return
	case t.Kind() == reflect.Map && v.Len() > 0:
		names := map[string]reflect.Value{}
		for _, key := range v.MapKeys() {
			names[key.String()] = v.MapIndex(key)
		}
		for _, name := range sortedKeys(names) {
			flatten(doc, names[name], yamlfile.Join(path, name), out)
		}
		return
	}
	appendSetting(doc, path, displayValue(v), out)
}

// flattenNode is like flatten for a part of the file that has no Go type.
func flattenNode(doc *yamlfile.Document, n yamlfile.Node, path string, out *[]Setting) {
	switch n.Shape() {
	case yamlfile.Mapping:
		for _, e := range n.Entries() {
			flattenNode(doc, e.Value, e.Value.Path, out)
		}
	case yamlfile.List:
		var items []any
		for _, item := range n.Items() {
			v, _ := item.Scalar()
			items = append(items, v)
		}
		appendSetting(doc, path, items, out)
	case yamlfile.Scalar:
		v, _ := n.Scalar()
		appendSetting(doc, path, v, out)
	default:
		appendSetting(doc, path, nil, out)
	}
}

// displayValue returns v as it would be written in a file, or nil if it is unset.
func displayValue(v reflect.Value) any {
	if v.IsZero() && v.Kind() != reflect.Bool {
		return nil
	}
	switch one := v.Interface().(type) {
	case time.Duration:
		return one.String()
	case encoding.TextMarshaler:
		if text, err := one.MarshalText(); err == nil {
			return string(text)
		}
	}
	switch {
	case v.Kind() == reflect.String:
		return maskUserinfo(v.String())
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.String:
		texts := make([]string, v.Len())
		for i := range texts {
			texts[i] = maskUserinfo(v.Index(i).String())
		}
		return texts
	}
	return v.Interface()
}

// maskUserinfo masks the user name and password in a URL. Either may be a token.
func maskUserinfo(text string) string {
	scheme, rest, isURL := strings.Cut(text, "://")
	end := len(rest)
	if _, err := url.Parse(text); err == nil { // in an invalid URL, mask up to the last @
		if i := strings.IndexAny(rest, "/?#"); i >= 0 {
			end = i
		}
	}
	at := strings.LastIndexByte(rest[:end], '@')
	if !isURL || at < 0 {
		return text
	}
	return scheme + "://***" + rest[at:]
}

func appendSetting(doc *yamlfile.Document, path string, value any, out *[]Setting) {
	origin, ok := doc.Origin(path)
	if !ok {
		origin = "default"
	}
	*out = append(*out, Setting{Key: strings.ReplaceAll(path[1:], "/", "."), Value: value, Origin: origin})
}
