//go:build servers

package demo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/crdt/pact"
)

const (
	randomEdits  = 60 // per user
	randomSeed   = 7
	maxEditPause = 20 * time.Millisecond
)

// TestConcurrentEditsConverge makes random concurrent edits on both sides. The systems must end up
// equal, with each comment copied once and no redundant write.
func TestConcurrentEditsConverge(t *testing.T) {
	t.Parallel()
	demo := startDemoWith(t, Config{Poll: 20 * time.Millisecond, editPact: func(p *pact.Pact) {
		for i := range p.Fields { // no operator resolves conflicts here
			p.Fields[i].Conflict = pact.PolicyNewest
		}
	}})
	c := &checker{demo: demo, deleted: map[string]keyPair{}}
	for _, s := range demo.Sides {
		c.users = append(c.users, newUser(s))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*stepTimeout)
	defer cancel()
	if _, err := c.backfill(ctx); err != nil {
		t.Fatal(err)
	}
	group, gctx := errgroup.WithContext(ctx)
	for side, s := range demo.Sides {
		for person := range 2 {
			group.Go(func() error {
				random := rand.New(rand.NewPCG(randomSeed, uint64(2*side+person)))
				return editRandomly(gctx, s, newUser(s), person, random)
			})
		}
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	detail, err := c.checkQuiet(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(detail)
}

// editRandomly makes one user's edits.
func editRandomly(ctx context.Context, s *Side, u *user, person int, random *rand.Rand) error {
	for i := range randomEdits {
		key := fmt.Sprint(1 + random.IntN(2*seedsPerSide))
		text := fmt.Sprintf("%s %d-%d", s.name, person, i)
		var err error
		switch random.IntN(10) {
		case 0:
			_, err = u.create(ctx, fieldMap{s.translation.local("title"): text})
		case 1:
			err = u.comment(ctx, key, "("+text+")", random.IntN(3) == 0)
		case 2, 3:
			err = u.edit(ctx, key, fieldMap{s.translation.local("description"): text})
		case 4:
			err = u.edit(ctx, key, fieldMap{s.translation.local("assignee"): pick(random, ana, ben, gil, kim)})
		case 5:
			err = u.edit(ctx, key, fieldMap{
				s.translation.local("status"): randomValue(random, s, "status"), s.translation.local("priority"): randomValue(random, s, "priority"),
			})
		default:
			field := pick(random, "status", "priority")
			err = u.edit(ctx, key, fieldMap{s.translation.local(field): randomValue(random, s, field)})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
		time.Sleep(time.Duration(random.Int64N(int64(maxEditPause)))) // lets the agents sync between edits
	}
	return nil
}

func pick(random *rand.Rand, values ...string) string { return values[random.IntN(len(values))] }

// randomValue returns a random mapped local value of an enum field.
func randomValue(random *rand.Rand, s *Side, field string) string {
	for _, f := range s.vocabulary.Fields {
		if f.Name != s.translation.local(field) {
			continue
		}
		for {
			if v := pick(random, f.Values...); s.translation.values[field][v] != "" {
				return v
			}
		}
	}
	return strings.ToUpper(field) // unknown field: the system rejects this value
}
