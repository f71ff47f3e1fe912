// Package category computes connectors.FieldSchema.Categories: the meaning of an account's statuses,
// resolutions and priorities.
//
// What the system reports comes first. Names decide only what it leaves open, such as whether a
// finished status means canceled, and which of several statuses is best to write. The names are
// those of the vendors' templates in English and in their most common translations.
//
// Within connectors, it may import connectors.
package category

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors"
)

// Values of Status.Known for a system that reports only whether a status is finished.
const (
	Unfinished connectors.Category = "unfinished"
	Finished   connectors.Category = "finished"
)

// Status is one status of an account.
type Status struct {
	// Value is the status as it is read and written. Label is its name for users, if that differs.
	Value, Label string
	// ID is the system's id for a Value that is a name, or "".
	ID string
	// Known is the category that the system reports, or Unfinished, or Finished, or "".
	Known connectors.Category
	// Initial marks the status of a new ticket.
	Initial bool
	// Avoid marks a status to write only if its category has no other.
	Avoid bool
}

// phrases is a list of names or parts of names, in the form that normalize returns. A phrase that ends
// in * also matches longer words.
type phrases []string

func parse(list string) phrases { return strings.Split(strings.Join(strings.Fields(list), " "), ", ") }

// In the lists of whole names, the best one to write comes first.
var (
	openNames = parse(`to do, todo, new, open, waiting for support, backlog, selected for development, reopened, assigned, triage,
		waiting for triage, proposed, requested, received, submitted, queued, not started, ready, planned, accepted,
		zu erledigen, neu, offen, warten auf support, à faire, nouveau, ouvert, en attente du support, por hacer, nuevo, nueva,
		abierto, abierta, esperando por ayuda, novo, nova, aberto, aguardando pelo suporte, nuovo, aperto, nieuw, 新規, 新建, новая`)
	progressNames = parse(`in progress, work in progress, working, doing, active, waiting on us, in development, fix in progress,
		implement, in arbeit, in bearbeitung, en cours, en curso, en progreso, em andamento, in corso, in behandeling, 進行中, 进行中, в работе`)
	doneNames = parse(`done, resolved, solved, completed, complete, fixed, solution provided, solved permanently, successful,
		fertig, gelöst, erledigt, behoben, terminé, terminée, résolu, résolue, resuelto, resuelta, hecho, listo, finalizada, resolvido,
		resolvida, concluído, risolto, opgelost, gereed, 解決, 已解决, решена, готово`)
	waitingWords = parse(`wait*, await*, pending, hold, onhold, blocked, stalled, paused, suspended, deferred, postponed, parked, feedback,
		need*, impeded, wart*, blockiert, zurückgestellt, pausiert, rückfrage, attente, bloqué*, commentaire, espera*, pendiente, bloquead*,
		comentarios, aguardando, pendente, attesa, sospeso, wacht*, 保留, フィードバック, 反馈, ожидан*`)
	handoverWords = parse(`escalat*, escalad*, eskaliert, ai agent`)
	closedWords   = parse(`closed, archived, geschlossen, abgeschlossen, archiviert, fermé*, clos, clôturé*, cerrad*, fechad*, encerrad*, chius*,
		gesloten, 終了, 已关闭, закрыт*`)
	canceledNames = parse(`canceled, cancelled, rejected`)
	canceledWords = parse(`cancel*, reject*, declin*, wont, wontfix, not, no, cannot, cant, duplicate*, invalid, obsolete, abandon*, abort*,
		withdrawn, removed, discarded, dropped, skipped, incomplete, unsuccessful, failed, spam, merged into, denied, void,
		abgebrochen, abgelehnt, abgewiesen, storniert, verworfen, nicht, duplikat, annul*, rejet*, refusé*, pas, doublon, rechazad*,
		descartad*, duplicad*, rejeitad*, não, rifiutat*, geannuleerd, afgewezen, 却下, 已拒绝, отклонен*, отменен*`)
)

// normalize returns the words of a name in lower case, separated by single spaces.
func normalize(name string) string {
	name = strings.NewReplacer("'", "", "’", "").Replace(strings.ToLower(name))
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), " ")
}

// occurIn reports whether one of p is part of a normalized name.
func (p phrases) occurIn(name string) bool {
	return slices.ContainsFunc(p, func(phrase string) bool {
		return strings.Contains(" "+name+" ", strings.TrimSuffix(" "+phrase+" ", "* "))
	})
}

func (s Status) name() string { return normalize(cmp.Or(s.Label, s.Value)) }

func (s Status) category() connectors.Category {
	name, known := s.name(), s.Known
	if known == "" {
		known = guess(s)
	}
	switch {
	case known == Finished && canceledWords.occurIn(name):
		return connectors.CategoryCanceled
	case known == Finished && closedWords.occurIn(name):
		return connectors.CategoryClosed
	case known == Finished:
		return connectors.CategoryDone
	case known != Unfinished && known != connectors.CategoryInProgress:
		return known
	// Service desks keep a new request in a status that their system counts as in progress.
	case s.Initial, slices.Contains(openNames, name) && (known == Unfinished || waitingWords.occurIn(name)):
		return connectors.CategoryOpen
	// A resolved ticket that awaits confirmation is not closed in Redmine, nor in many Salesforce orgs.
	case known == Unfinished && slices.Contains(doneNames, name):
		return connectors.CategoryDone
	case waitingWords.occurIn(name) && !slices.Contains(progressNames, name):
		return connectors.CategoryWaiting
	}
	return connectors.CategoryInProgress
}

// Waits reports whether the name of a status means that the ticket is waiting for somebody.
func Waits(name string) bool { return waitingWords.occurIn(normalize(name)) }

// guess returns Finished or Unfinished for a status of which only the name is known. In doubt it is
// Unfinished, which ends no partner's ticket.
func guess(s Status) connectors.Category {
	name := s.name()
	first, rest, _ := strings.Cut(name, " ")
	negates := slices.Contains([]string{"no", "not", "nicht", "pas", "não", "cannot", "cant", "failed", "incomplete"}, first) // as in "No response"
	switch {
	case s.Initial, waitingWords.occurIn(name), negates && rest != "reproduce":
		return Unfinished
	case closedWords.occurIn(first), canceledWords.occurIn(first), slices.Contains(doneNames, first):
		return Finished
	}
	return Unfinished
}

// rank orders the statuses of one category; the lowest is best to write.
func (s Status) rank() int {
	const unnamed, waiting, avoided = 1000, 2000, 3000
	name, rank := s.name(), unnamed
	switch i := slices.Index(slices.Concat(openNames, progressNames, doneNames, canceledNames), name); {
	case s.Initial:
		rank = -1
	case i >= 0:
		rank = i
	case waitingWords.occurIn(name), handoverWords.occurIn(name):
		rank = waiting
	}
	if s.Avoid {
		rank += avoided
	}
	return rank
}

// Statuses groups the statuses of an account, which are in the order of its workflow if that is known.
// A value that is listed again is ignored. The result is nil if there are none.
func Statuses(all []Status) map[connectors.Category][]string {
	if len(all) == 0 {
		return nil
	}
	var unique []Status
	for _, s := range all {
		if !slices.ContainsFunc(unique, func(u Status) bool { return u.Value == s.Value }) {
			unique = append(unique, s)
		}
	}
	slices.SortStableFunc(unique, func(a, b Status) int { return cmp.Compare(a.rank(), b.rank()) })
	out := map[connectors.Category][]string{}
	for _, s := range unique {
		c := s.category()
		out[c] = append(out[c], s.Value)
	}
	preferFinished(out, unique)
	avoidHandovers(out, unique)
	return out
}

// avoidHandovers counts the statuses in progress as open if each of them hands the ticket to somebody else. Starting work in
// another system would otherwise escalate the ticket.
func avoidHandovers(groups map[connectors.Category][]string, all []Status) {
	isOrdinary := func(s Status) bool {
		return s.category() == connectors.CategoryInProgress && !handoverWords.occurIn(s.name())
	}
	if working := groups[connectors.CategoryInProgress]; len(working) > 0 && len(groups[connectors.CategoryOpen]) > 0 && !slices.ContainsFunc(all, isOrdinary) {
		groups[connectors.CategoryOpen] = append(groups[connectors.CategoryOpen], working...)
		delete(groups, connectors.CategoryInProgress)
	}
}

// preferFinished moves the statuses that the system counts as finished to the front of those that are done. If there is
// none, it takes the first closed status, because a ticket in Redmine's Resolved stays in the lists of open ones.
func preferFinished(groups map[connectors.Category][]string, all []Status) {
	isUnfinished := func(value string) bool {
		return slices.ContainsFunc(all, func(s Status) bool { return s.Value == value && s.Known == Unfinished })
	}
	done, closed := groups[connectors.CategoryDone], groups[connectors.CategoryClosed]
	finished := slices.DeleteFunc(slices.Clone(done), isUnfinished)
	if len(finished) == len(done) {
		return
	}
	unfinished := slices.DeleteFunc(slices.Clone(done), func(value string) bool { return !isUnfinished(value) })
	if len(finished) == 0 && len(closed) > 0 {
		finished, groups[connectors.CategoryClosed] = closed[:1], closed[1:]
		if len(closed) == 1 {
			delete(groups, connectors.CategoryClosed)
		}
	}
	groups[connectors.CategoryDone] = slices.Concat(finished, unfinished)
}

// Resolutions groups the values of a field that holds the reason why a ticket is finished.
func Resolutions(f *connectors.FieldSchema) map[connectors.Category][]string {
	all := make([]Status, len(f.Values))
	for i, v := range f.Values {
		all[i] = Status{Value: v, Label: f.ValueLabels[v], Known: connectors.CategoryDone}
		if canceledWords.occurIn(all[i].name()) {
			all[i].Known = connectors.CategoryCanceled
		}
	}
	return Statuses(all)
}
