package pair

import (
	"context"
	"fmt"
)

// Seed creates n issues in Redmine with varied statuses and priorities. Every tenth has a public
// and a private comment.
func (p *Pair) Seed(ctx context.Context, n int) error {
	for i := range n {
		id, err := p.Redmine.Create(ctx, p.Redmine.Human, map[string]any{
			"subject":     fmt.Sprintf("[A-%02d] printer on floor %d", i+1, i%7),
			"description": fmt.Sprintf("It is broken.\n\nSince day %d, \"always\" <at> noon & 日本 🖨.", i),
			"priority_id": 1 + i%4,
		})
		if err != nil {
			return err
		}
		if i%3 == 1 {
			if err := p.Redmine.Edit(ctx, p.Redmine.Human, id, map[string]any{"status_id": 2}); err != nil {
				return err
			}
		}
		if i%10 == 0 {
			if err := p.Redmine.Comment(ctx, p.Redmine.Human, id, fmt.Sprintf("I saw it too, %d", i), false); err != nil {
				return err
			}
			if err := p.Redmine.Comment(ctx, p.Redmine.Human, id, PrivateNote, true); err != nil {
				return err
			}
		}
	}
	return nil
}

// PrivateNote is the text of the private comments. It must never reach Globex.
const PrivateNote = "CANARY the customer does not pay"
