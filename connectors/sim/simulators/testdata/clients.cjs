// Usage: node clients.cjs SIMULATOR URL SECRET
//
// Creates, gets, updates and lists tickets with the usual Node client of a vendor. One ticket
// ends with the title "Renamed". clients_system_test.go runs it.
const assert = require('node:assert/strict');

const [simulator, url, secret] = process.argv.slice(2);

const clients = {
  async salesforce() {
    const connection = new (require('jsforce').Connection)({instanceUrl: url, accessToken: secret, version: '62.0'});
    const cases = connection.sobject('Case');
    const created = await cases.create({Subject: 'Printer'});
    assert.equal(created.success, true);
    assert.equal((await cases.retrieve(created.id)).Subject, 'Printer');
    await cases.update({Id: created.id, Subject: 'Scanner'});
    assert.equal((await cases.retrieve(created.id, {fields: ['Subject']})).Subject, 'Scanner');

    const [second] = await cases.create([{Subject: 'Laptop'}]); // a list goes to sObject Collections
    assert.equal((await cases.update([{Id: second.id, Subject: 'Renamed'}]))[0].success, true);
    const listed = await connection.query('SELECT Id, Subject FROM Case ORDER BY Subject');
    assert.deepEqual(listed.records.map(r => r.Subject), ['Renamed', 'Scanner']);
    assert.deepEqual((await cases.find({Subject: 'Scanner'})).map(r => r.Id), [created.id]);

    await cases.destroy(created.id);
    await assert.rejects(cases.retrieve(created.id), {errorCode: 'NOT_FOUND'});
  },

  async zendesk() {
    const {tickets} = require('node-zendesk').createClient({token: secret, oauth: true, endpointUri: url + '/api/v2'});
    const create = async subject => (await tickets.create({ticket: {subject, comment: {body: 'It smokes'}}})).result;
    const created = await create('Printer');
    assert.equal((await tickets.show(created.id)).result.subject, 'Printer');
    for (let i = 0; i < 100; i++) { // more than one page
      await create('Filler');
    }
    assert.equal((await tickets.update(created.id, {ticket: {subject: 'Renamed'}})).result.subject, 'Renamed');
    const listed = await tickets.list();
    assert.equal(new Set(listed.map(t => t.id)).size, 101);
    assert.equal(listed.find(t => t.id === created.id).subject, 'Renamed');
    await assert.rejects(tickets.show(999999), /404/);
  },

  async azuredevops() {
    const ado = require('azure-devops-node-api');
    const api = await new ado.WebApi(url, ado.getPersonalAccessTokenHandler(secret)).getWorkItemTrackingApi();
    const project = process.env.PROJECT;
    const title = value => [{op: 'add', path: '/fields/System.Title', value}];
    const titles = items => items.map(item => item.fields['System.Title']);
    const created = await api.createWorkItem(null, title('Printer'), project, 'Issue');
    assert.deepEqual(titles([await api.getWorkItem(created.id)]), ['Printer']);
    assert.deepEqual(titles([await api.updateWorkItem(null, title('Scanner'), created.id)]), ['Scanner']);
    await api.updateWorkItem(null, title('Renamed'), created.id, project);

    const query = 'SELECT [System.Id] FROM WorkItems WHERE [System.TeamProject] = @project';
    const ids = (await api.queryByWiql({query}, {project})).workItems.map(item => item.id);
    assert.deepEqual(titles(await api.getWorkItems(ids)), ['Renamed']);
    assert.deepEqual(titles(await api.getWorkItemsBatch({ids}, project)), ['Renamed']);
    assert.equal(await api.getWorkItem(999999), null);
  },
};

clients[simulator]().catch(error => {
  console.error(error);
  process.exitCode = 1;
});
