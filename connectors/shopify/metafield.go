package shopify

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// The correlation key of a record is in this metafield. Shopify keeps values of the type "id"
// unique, without being asked to in the definition, and can look up a record by them.
// https://shopify.dev/docs/apps/build/custom-data/metafields/working-with-custom-ids
const (
	metafieldNamespace = "entente"
	metafieldKey       = "correlation"
)

func metafieldInput(key, typeName, value string) node {
	return node{"namespace": metafieldNamespace, "key": key, "type": typeName, "value": value}
}

func jsonMetafield(key string, v any) node {
	encoded, _ := json.Marshal(v) // texts, flags, integers and times
	return metafieldInput(key, "json", string(encoded))
}

// findBy returns the selected fields of the record that has a correlation key in a metafield, or nil.
func (o *object) findBy(ctx context.Context, root, selection, key, correlation string) (any, error) {
	if !schema.IsCorrelation(correlation) {
		return nil, nil
	}
	root += "ByIdentifier"
	req := request{
		op: "find " + o.name, query: `query Find($id: UniqueMetafieldValueInput!) { ` + root + `(identifier: {customId: $id}) { ` + selection + ` } }`,
		vars: node{"id": node{"namespace": metafieldNamespace, "key": key, "value": correlation}},
	}
	resp, err := o.call(ctx, req)
	if httpx.IsNotFound(err) {
		return nil, nil // the metafield is not defined, so no create has been sent
	}
	if err != nil {
		return nil, err
	}
	found, ok := resp.data[root]
	if !ok || found != nil && idOf(found) == "" {
		return nil, o.lacks(req, "the record")
	}
	return found, nil
}

// defineMetafield creates the definition of a metafield for correlation keys if the store lacks it.
func (o *object) defineMetafield(ctx context.Context, typeName, key string) error {
	owner, name := strings.ToUpper(typeName), metafieldNamespace+"."+key
	_, err := o.definitions.Get(ctx, owner+" "+key, func(ctx context.Context) (bool, error) {
		op, vars := "define the metafield "+name, node{"owner": owner, "namespace": metafieldNamespace, "key": key}
		resp, err := o.call(ctx, request{op, `query Definition($owner: MetafieldOwnerType!, $namespace: String!, $key: String!) {
			metafieldDefinitions(first: 1, ownerType: $owner, namespace: $namespace, key: $key) { nodes { type { name } } } }`, vars})
		if err != nil {
			return false, err
		}
		switch text(first(resp.data, "metafieldDefinitions", "nodes"), "type", "name") {
		case "id":
			return true, nil
		case "":
			vars["name"] = "Entente " + key
			_, err = o.execute(ctx, op, `mutation Define($owner: MetafieldOwnerType!, $namespace: String!, $key: String!, $name: String!) {
				metafieldDefinitionCreate(definition: {ownerType: $owner, namespace: $namespace, key: $key, name: $name, type: "id"}) {
					`+codedErrors+` } }`, vars)
			return true, err
		}
		return false, o.invalid("", "the store defines the metafield "+name+" with another type than id; delete that definition")
	})
	return connectors.NotWritten(err)
}
