package shadow

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func encode(r *Record) []byte {
	format := byte(4)
	for _, f := range r.Fields { // in any order
		if f.Transition != nil || f.Debounce != nil || f.Reverts > 0 {
			format = 5
		}
	}
	if r.KeySpace != "" || r.FieldSerial != 0 {
		format = 6
	}
	if r.Number != "" {
		format = recordVersion
	}
	w := pack.NewWriter(format)
	w.Record(r.ID)
	w.String(string(r.Key))
	w.String(r.Revision)
	w.String(r.HistoryID)
	w.Int(r.Updated)
	w.Uint(r.Generation)
	w.Bool(r.Detached)
	w.Bool(r.SplitWrites)
	w.Uint(uint64(r.Binding))
	names := make([]crdt.Field, 0, len(r.Fields))
	for f := range r.Fields {
		names = append(names, f)
	}
	slices.Sort(names)
	w.Uint(uint64(len(names)))
	for _, name := range names {
		f := r.Fields[name]
		w.String(string(name))
		w.Bool(f.Observed != nil)
		w.Values(f.Observed)
		w.OpID(f.Version.ID)
		w.Uint(uint64(f.Version.Stamp))
		w.Position(f.Version.Origin)
		w.Int(f.WroteMillis)
		w.String(f.EchoWritten)
		w.String(f.EchoObserved)
		if format > 4 {
			f.encodeProgress(w)
		}
	}
	w.Int(r.Created)
	w.Uint(uint64(r.Scope))
	w.Bool(r.Matched)
	if format > 5 {
		w.String(r.KeySpace)
		w.Int(int64(r.FieldSerial))
	}
	if format > 6 {
		w.String(r.Number)
	}
	return w.Bytes()
}

func decode(b []byte) (*Record, error) {
	r := pack.NewReader(b, recordVersion)
	out := &Record{
		ID:          r.Record(),
		Key:         connectors.Key(r.String()),
		Revision:    r.String(),
		HistoryID:   r.String(),
		Updated:     r.Int(),
		Generation:  r.Uint(),
		Detached:    r.Bool(),
		SplitWrites: r.Bool(),
		Fields:      map[crdt.Field]Field{},
	}
	if len(b) > 0 && b[0] > 1 { // version 1 did not know
		out.Binding = uint32(r.Uint())
	}
	for range r.Count() {
		name := crdt.Field(r.String())
		var f Field
		shown := r.Bool()
		f.Observed = r.Values()
		if shown && f.Observed == nil {
			f.Observed = map[string]value.Value{}
		}
		f.Version.ID = r.OpID()
		f.Version.Stamp = crdt.Stamp(r.Uint())
		f.Version.Origin = r.Position()
		f.WroteMillis = r.Int()
		f.EchoWritten, f.EchoObserved = r.String(), r.String()
		if b[0] > 4 {
			f.decodeProgress(r)
		}
		out.Fields[name] = f
	}
	if len(b) > 0 && b[0] > 2 { // version 2 did not know
		out.Created = r.Int()
	}
	if len(b) > 0 && b[0] > 3 {
		out.Scope, out.Matched = Scope(r.Uint()&0xff), r.Bool()
	}
	if len(b) > 0 && b[0] > 5 {
		out.KeySpace, out.FieldSerial = r.String(), int(r.Int())
	}
	if len(b) > 0 && b[0] > 6 {
		out.Number = r.String()
	}
	return out, r.Close("shadow record")
}

func (f *Field) encodeProgress(w *pack.Writer) {
	if w.Bool(f.Transition != nil); f.Transition != nil {
		w.OpID(f.Transition.Target)
		w.Values(map[string]value.Value{"passed": value.List(f.Transition.Visited...), "stop": f.Transition.Via})
	}
	if w.Bool(f.Debounce != nil); f.Debounce != nil {
		w.String(f.Debounce.Digest)
		w.Int(f.Debounce.SeenMillis)
		w.Int(f.Debounce.BeforeMillis)
		w.Int(f.Debounce.UpdatedMillis)
	}
	w.Uint(f.Reverts)
}

func (f *Field) decodeProgress(r *pack.Reader) {
	if r.Bool() {
		toward, parts := r.OpID(), r.Values()
		f.Transition = &Transition{Target: toward, Via: parts["stop"]}
		for i := range parts["passed"].Len() {
			f.Transition.Visited = append(f.Transition.Visited, parts["passed"].At(i))
		}
	}
	if r.Bool() {
		f.Debounce = &Debounce{Digest: r.String(), SeenMillis: r.Int(), BeforeMillis: r.Int(), UpdatedMillis: r.Int()}
	}
	f.Reverts = r.Uint()
}
