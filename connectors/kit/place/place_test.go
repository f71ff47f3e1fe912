package place

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestConversions(t *testing.T) {
	type place = [2]string // a state and a country
	for given, want := range map[place][2]place{
		{"Massachusetts", "United States"}: {{"MA", "US"}, {"Massachusetts", "United States"}},
		{"ma", "us"}:                       {{"MA", "US"}, {"Massachusetts", "United States"}},
		{"ON", "Canada"}:                   {{"ON", "CA"}, {"Ontario", "Canada"}},
		{"WA", "AU"}:                       {{"WA", "AU"}, {"Western Australia", "Australia"}},
		{"Bayern", "Deutschland"}:          {{"Bayern", "DE"}, {"Bayern", "Deutschland"}},
		{"", "UK"}:                         {{"", "GB"}, {"", "United Kingdom"}},
		{"Mass.", "USA"}:                   {{"Mass.", "US"}, {"Mass.", "United States"}},
		{"", "Congo (Kinshasa)"}:           {{"", "Congo (Kinshasa)"}, {"", "Congo (Kinshasa)"}},
		{"Georgia", ""}:                    {{"Georgia", ""}, {"Georgia", ""}},
		{"", "Atlantis"}:                   {{"", "Atlantis"}, {"", "Atlantis"}},
		{"", "None"}:                       {{"", "None"}, {"", "None"}},
	} {
		a := connectors.Address{Region: given[0], Country: given[1]}
		codes, names := WithCodes(a), WithNames(a)
		if got := [2]place{{codes.Region, codes.Country}, {names.Region, names.Country}}; got != want {
			t.Errorf("%q: got %q, want %q", given, got, want)
		}
	}
}
