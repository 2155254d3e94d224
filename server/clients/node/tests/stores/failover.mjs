import { CairnKeyvStore } from 'cairn-client/keyv';
import { Keyv } from 'keyv';
import { ask, equal, parallel, until } from '../support.mjs';
import { Browser, serve } from './application.mjs';

export default {
  async 'sessions and logouts survive a split and the loss of the leader'(client) {
    await using a = await serve(client, 'sessions/');
    await using b = await serve(client, 'sessions/');
    const keyv = new Keyv(new CairnKeyvStore(client));
    let rounds = 0;
    let stopped = false;
    await ask('lead_on_first_node');
    const visitors = parallel(8, async (number) => {
      const steady = new Browser();
      await steady.visit(a, '/set:n:0');
      for (let n = 0; !stopped; n++, rounds++) {
        equal(await steady.visit(b), { n: `${n}` });
        await steady.visit(a, `/set:n:${n + 1}`);
        equal(await keyv.get(`${number}`), n || undefined);
        await keyv.set(`${number}`, n + 1);

        const leaving = new Browser();
        await leaving.visit(a, '/regenerate/set:user:ann');
        const finish = await leaving.begin(
          a,
          n % 2 ? '/pause/set:x:y' : '/pause/regenerate/set:user:ann',
        );
        equal(await leaving.visit(b), { user: 'ann' });
        await leaving.visit(b, '/destroy');
        await finish();
        equal(await leaving.visit(b), {});
      }
    });
    const progress = (goal = rounds + 24) => until(() => rounds > goal);
    for (const fault of ['split_sessions', 'kill_first_node']) {
      await progress();
      await ask(fault);
    }
    await progress();
    stopped = true;
    await visitors;
    await ask('await_health');
  },
};
