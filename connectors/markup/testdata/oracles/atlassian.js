// Usage: node atlassian.js wiki|adf, with a JSON array of texts as input.
// "wiki" parses each text with Atlassian's converter, and "adf" validates it against
// Atlassian's schema. Output: [{"doc": {...}, "error": "..."}].
const fs = require('fs');
const path = require('path');

function wikiOracle() {
  const { WikiMarkupTransformer } = require('@atlaskit/editor-wikimarkup-transformer');
  const transformer = new WikiMarkupTransformer();
  // The converter links only the keys of issues that exist.
  const context = () => ({ conversion: { inlineCardConversion: { 'OPS-12': 'https://jira.example/browse/OPS-12' } } });
  return (text) => ({ doc: transformer.parse(text, context()).toJSON() });
}

function adfOracle() {
  const Ajv = require('ajv-draft-04');
  const schema = fs.readFileSync(path.join(process.env.NODE_PATH, '@atlaskit/adf-schema/json-schema/v1/full.json'));
  const ajv = new Ajv({ strict: false });
  const validate = ajv.compile(JSON.parse(schema));
  return (text) => {
    const doc = JSON.parse(text);
    return { doc, error: validate(doc) ? '' : ajv.errorsText(validate.errors).slice(0, 300) };
  };
}

const oracle = { wiki: wikiOracle, adf: adfOracle }[process.argv[2]]();
const results = JSON.parse(fs.readFileSync(0, 'utf8')).map((text) => {
  try {
    return oracle(text);
  } catch (error) {
    return { error: String(error) };
  }
});
process.stdout.write(JSON.stringify(results));
