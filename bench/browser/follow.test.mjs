// A sync of two SQLite files follows a migration.
import { execFileSync } from 'node:child_process';
import test from 'node:test';
import { startUp, until } from './rig.mjs';

test('a sync follows its databases', async (t) => {
  const up = await startUp(t);
  const run = (program, ...args) => execFileSync(program, args, { cwd: up.dir, encoding: 'utf8', stdio: 'pipe' }).trim();
  const sql = (file, statements) => run('sqlite3', '-cmd', '.timeout 30000', file, statements);
  sql('shop.db', "CREATE TABLE customers (id int PRIMARY KEY, mail text, age int); INSERT INTO customers VALUES (1, 'a@x', 3)");
  sql('reports.db', 'VACUUM');
  run(process.env.TEST_ENTENTE_BINARY, 'sync', 'create', 'shop.db', 'reports.db', '--yes');
  await until('the first load', () => sql('reports.db', 'SELECT mail FROM customers'));
  sql('shop.db', `ALTER TABLE customers RENAME mail TO email; ALTER TABLE customers DROP age; ALTER TABLE customers ADD born date;
    CREATE TABLE payroll (id int PRIMARY KEY); UPDATE customers SET email = 'b@x', born = '1990-01-02'`);

  const tab = await up.openLink();
  await tab.goto('/'); // the link is older than the sync, and opens the wizard
  await tab.see(/^The tables of .* have changed/);
  await tab.open(tab.link(/^See what to do.*The tables of/));
  await tab.inspect('follow-problem');
  await tab.open(tab.link('Follow the databases'));
  await tab.check(tab.field('customers.mail is now customers.email'));
  await tab.check(tab.field('customers.born'));
  await tab.check(tab.field('Leave the others out'));
  await tab.open(tab.button('Preview the selection'));
  await tab.see('leave out payroll');
  await tab.inspect('follow');
  await tab.picture('manual/follow', '#content');
  await tab.open(tab.button('Apply and run the statements'));
  await tab.see('The sync has followed its databases');
  await tab.inspect('follow-done');
  await until('the values', () => sql('reports.db', 'SELECT * FROM customers') === '1|b@x|3|1990-01-02');
});
