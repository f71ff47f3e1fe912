package crdttest

import "github.com/entente-sync/entente/crdt"

// ClassifyFunc is the signature of crdt.Classify. It lets tests simulate deliberately broken rules.
type ClassifyFunc func(cur, op *crdt.Register, lineage crdt.Lineage, loserPreds []crdt.OpID) crdt.Verdict

// Log is a reference model of how a hub applies the ops of one register in log order. It keeps all
// history and is not optimized.
type Log struct {
	Classify ClassifyFunc
	Epoch    crdt.Epoch
	Lineage  crdt.Lineage
	Head     crdt.Offset

	Current crdt.Register
	Open    map[crdt.OpID]crdt.Register // losers of open conflict records
	Closed  map[crdt.OpID]crdt.OpID     // losers of resolved conflict records -> the resolving op
	results map[crdt.OpID]Result
}

// Result is the hub's response to an op.
type Result struct {
	Verdict crdt.Verdict
	At      crdt.Position // a cursor at this position covers the op
}

// NewLog returns an empty log in epoch 1 that uses crdt.Classify.
func NewLog() *Log {
	return &Log{
		Classify: crdt.Classify, Epoch: 1,
		Open:   map[crdt.OpID]crdt.Register{},
		Closed: map[crdt.OpID]crdt.OpID{}, results: map[crdt.OpID]Result{},
	}
}

// Apply appends an op to the log. A duplicate gets its original result. A conflict record gets an
// earlier offset than its winner.
func (l *Log) Apply(op crdt.Op) Result {
	if result, ok := l.results[op.ID()]; ok {
		return result
	}
	r := crdt.NewRegister(op, crdt.Position{})
	verdict := l.Classify(&l.Current, &r, l.Lineage, l.loserPreds())
	if verdict == crdt.VerdictMalformed {
		return l.storeResult(op, verdict)
	}
	if _, open := l.Open[op.Base.Pred]; open {
		delete(l.Open, op.Base.Pred)
		l.Closed[op.Base.Pred] = op.ID()
		l.Head++
	}
	switch verdict {
	case crdt.VerdictWon:
		l.openConflict(l.Current)
	case crdt.VerdictLost:
		l.openConflict(r)
	}
	if verdict.IsCurrent() {
		l.Head++
		r.Origin = crdt.Position{Epoch: l.Epoch, Offset: l.Head}
		l.Current = r
	}
	return l.storeResult(op, verdict)
}

// Rebuild starts a new epoch as a full copy of the current one. It lowers the head, which is
// allowed because offsets are not comparable across epochs.
func (l *Log) Rebuild() {
	child := l.Epoch*31 + 7
	l.Lineage = append(l.Lineage, crdt.Fork{Child: child, Parent: l.Epoch, At: l.Head})
	l.Epoch, l.Head = child, l.Head/2
}

func (l *Log) openConflict(loser crdt.Register) {
	l.Head++
	l.Open[loser.Op.ID()] = loser
}

func (l *Log) storeResult(op crdt.Op, v crdt.Verdict) Result {
	a := Result{Verdict: v, At: crdt.Position{Epoch: l.Epoch, Offset: l.Head}}
	l.results[op.ID()] = a
	return a
}

func (l *Log) loserPreds() []crdt.OpID {
	var preds []crdt.OpID
	for _, r := range l.Open {
		if !r.Op.Base.Pred.IsZero() {
			preds = append(preds, r.Op.Base.Pred)
		}
	}
	return preds
}
