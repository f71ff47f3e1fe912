package store

import (
	"errors"
	"testing"
)

func TestOrderedPipeline(t *testing.T) {
	type item struct{ n, square int }
	failed := errors.New("failed")
	for _, c := range []struct {
		name                       string
		consumeFails, produceFails int // number of the failing item, or 0
	}{{name: "all"}, {name: "consumer fails", consumeFails: 40}, {name: "producer fails", produceFails: 300}} {
		t.Run(c.name, func(t *testing.T) {
			produced, consumed := 0, 0
			err := orderedPipeline(func(submit func(func(*item)) error) error {
				for produced < 1000 {
					if produced++; produced == c.produceFails {
						return failed
					}
					if err := submit(func(i *item) { i.n = produced }); err != nil {
						return err
					}
				}
				return nil
			}, func(i *item) { i.square = i.n * i.n }, func(i *item) error {
				consumed++
				if i.n != consumed || i.square != consumed*consumed {
					t.Fatalf("item %d is %+v", consumed, i)
				}
				if consumed == c.consumeFails {
					return failed
				}
				return nil
			})
			switch {
			case c.consumeFails+c.produceFails == 0:
				if err != nil || consumed != 1000 {
					t.Errorf("%d items, %v", consumed, err)
				}
			case !errors.Is(err, failed), consumed != max(c.consumeFails, c.produceFails-1):
				t.Errorf("%d items, %v", consumed, err)
			case produced > 400:
				t.Errorf("%d items were produced although the consumer failed", produced)
			}
		})
	}
}
