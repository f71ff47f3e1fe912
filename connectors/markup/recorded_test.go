//go:build contract

package markup_test

import (
	"encoding/json"
	"os"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/markup"
)

func TestEditKeepsEveryNodeOfRecordedComments(t *testing.T) {
	data, err := os.ReadFile(contract.SharedPath(t, "fixtures", "jira-cloud-uma", "comments.json"))
	if err != nil {
		t.Fatal(err)
	}
	var all any
	if err := json.Unmarshal(data, &all); err != nil {
		t.Fatal(err)
	}
	docs := adfDocuments(all)
	if len(docs) == 0 {
		t.Fatal("the fixture has no documents")
	}
	for _, doc := range docs {
		word := regexp.MustCompile(`"text":"[^"@\\]*?\b([A-Za-z]{5,})\b`).FindStringSubmatch(doc)
		if word == nil {
			t.Fatalf("no word to edit in %s", doc)
		}
		markup.CheckADFEdits(t, doc, word[1:])
	}
}

// adfDocuments finds the documents in a JSON value.
func adfDocuments(v any) (docs []string) {
	switch v := v.(type) {
	case map[string]any:
		if v["type"] == "doc" {
			doc, _ := json.Marshal(v)
			return []string{string(doc)}
		}
		for _, member := range v {
			docs = append(docs, adfDocuments(member)...)
		}
	case []any:
		for _, element := range v {
			docs = append(docs, adfDocuments(element)...)
		}
	}
	return docs
}
