package syncpage

import (
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// The chart's coordinates, which overview.html stretches to the available space.
const (
	hourWidth   = 20
	chartHeight = 100
	// minBarHeight keeps one change visible beside thousands.
	minBarHeight = 3
)

// chart shows the changes of a pact by the hour.
type chart struct {
	Hours []hour
	// Sent and Received are the totals, and Peak is the value of the highest bar.
	Sent, Received, Peak uint64
}

type hour struct {
	Start          time.Time
	X, Ago         int
	Sent, Received bar
}

type bar struct{ Count, Y, Height uint64 }

// newChart adds up the activity of systems, which all have the same hours.
func newChart(systems []*adminv1.SystemActivity) (c chart) {
	for _, system := range systems {
		for i, h := range system.Hours {
			if i == len(c.Hours) {
				c.Hours = append(c.Hours, hour{Start: h.Start.AsTime(), X: i * hourWidth, Ago: len(system.Hours) - 1 - i})
			}
			sum := &c.Hours[i]
			sum.Sent.Count, sum.Received.Count = sum.Sent.Count+h.Sent, sum.Received.Count+h.Written
			c.Sent, c.Received, c.Peak = c.Sent+h.Sent, c.Received+h.Written, max(c.Peak, sum.Sent.Count, sum.Received.Count)
		}
	}
	for i := range c.Hours {
		for _, b := range []*bar{&c.Hours[i].Sent, &c.Hours[i].Received} {
			if b.Count > 0 {
				b.Height = max(b.Count*chartHeight/c.Peak, minBarHeight)
			}
			b.Y = chartHeight - b.Height
		}
	}
	return c
}
