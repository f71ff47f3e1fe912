package catalog_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors/kit/catalog"
)

func TestWeightSurvivesEveryUnit(t *testing.T) {
	units := []string{"g", "kg", "lbs", "oz"}
	for _, weight := range []string{"1", "1.5", "0.25", "500", "12.34"} {
		for _, from := range units {
			grams := catalog.Grams(weight, from)
			if back, err := catalog.Weight(grams, from); err != nil || back != weight {
				t.Errorf("%s %s is written back as %s, %v", weight, from, back, err)
			}
			for _, to := range units {
				if other, err := catalog.Weight(grams, to); err != nil || !catalog.Grams(other, to).Equal(grams) {
					t.Errorf("%s %s is written as %s %s, %v", weight, from, other, to, err)
				}
			}
		}
	}
	if got := catalog.Grams(".5", "lbs").String(); got != "226.8" {
		t.Errorf("half a pound has %s g, want 226.8", got)
	}
}

func TestOptionsWithSeparators(t *testing.T) {
	options := []catalog.Option{{Name: "Cut: top", Values: []string{"a|b", "16:9 / wide"}}}
	parsed, err := catalog.Parse(catalog.Format(options), false)
	if err != nil || len(parsed) != 1 || !slices.Equal(catalog.Format(catalog.Union(options, parsed)), catalog.Format(options)) {
		t.Errorf("got %q, %v; want the same as %q", parsed, err, options)
	}
	for _, bad := range [][]string{{"Size"}, {"Size: S | M"}, {"Size: S", "size: M"}} {
		if _, err := catalog.Parse(bad, true); err == nil {
			t.Errorf("%q are accepted as the options of a variant", bad)
		}
	}
}

func TestImagesKeepTheirSourcesWithoutASecondWrite(t *testing.T) {
	own := catalog.Image{ID: "1", URL: "here/own.jpg"}
	urls := []string{"there/new.jpg", own.URL}
	stored := catalog.SourcesOf(catalog.Choose(urls, []catalog.Image{own}))
	if got := catalog.URLs(stored.Resolve([]catalog.Image{{ID: "2", URL: "here/new.jpg"}, own})); !slices.Equal(got, urls) {
		t.Errorf("got %q, want %q", got, urls)
	}
}
