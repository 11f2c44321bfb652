import assert from 'node:assert/strict';
import { check, click, hasColumn, sees } from '../checks.js';
import { connected, eventually, producerOf } from '../cluster.js';
import { oddGroup as oddName } from '../data.js';
import { act, fill, inspect, submit, values } from './scene.js';

export async function security({ tab, kafkaAs, api, create }) {
    await create('shop.carts', values(1));
    const anna = (password) => kafkaAs('anna', password, { retry: { retries: 0 } });
    const authenticate = async (password) => (await connected(anna(password).admin())).disconnect();
    const produce = async () => {
        const producer = await producerOf(anna('second'));
        await producer.send({ topic: 'shop.carts', messages: values(1) }).finally(() => producer.disconnect());
    };

    await check('users: a Kafka client authenticates with the password that was set last', tab, async () => {
        await tab.go('users');
        await act(tab, 'Create a user', { name: 'anna', password: 'first', repeated: 'frist' });
        await sees(tab.getByRole('alert'), 'The two passwords differ');
        await inspect(tab, 'create-user');
        await submit(tab, { repeated: 'first' });
        await eventually(() => authenticate('first'));
        await act(tab, 'Change password of anna', { password: 'second', repeated: 'second' });
        await eventually(() => authenticate('second'));
        await eventually(() => assert.rejects(authenticate('first'), /authentication failed/i));
    });

    await check('users: a name with markup stays text, and its user is deleted', tab, async () => {
        await act(tab, 'Create a user', { name: oddName, password: 'p', repeated: 'p' });
        await hasColumn(tab, 'Users', 'User', [oddName, 'anna', 'viewer']);
        await inspect(tab, 'users');
        await act(tab, `Delete ${oddName}`, { confirmation: oddName });
        await hasColumn(tab, 'Users', 'User', ['anna', 'viewer']);
    });

    const acls = async () => {
        await assert.rejects(produce(), /not authorized/i);
        await click(tab.getByRole('row', { name: 'anna' }), 'Show ACLs', 'link');
        await sees(tab, 'No ACL matches');
        await act(tab, 'Create ACLs', { resourceName: 'shop.*', operation: ['read', 'write'] });
        await sees(tab.getByRole('alert'), 'choose the prefixed pattern');
        await inspect(tab, 'create-acls');
        await submit(tab, { patternType: 'prefixed', resourceName: 'shop.' });
        await hasColumn(tab, 'ACLs', 'Operation', ['Read', 'Write']);
        await eventually(produce);

        await click(tab, 'Show all', 'link');
        await act(tab, 'Create ACLs', { principal: 'anna', permission: 'deny', resourceType: 'cluster', operation: ['alter'] });
        await sees(tab.getByRole('table'), 'Deny');
        await inspect(tab, 'acls');
        await act(tab, "Delete the ACL that allows User:anna Write on topics with the prefix 'shop.'");
        await sees(tab, 'Deleted the ACL');
        await tab.getByRole('searchbox').fill('anna');
        await hasColumn(tab, 'ACLs', 'Operation', ['Alter', 'Read']);
        await eventually(() => assert.rejects(produce(), /not authorized/i));
    };
    await check("ACLs: creating and deleting an ACL changes a Kafka client's access", tab, acls, /status of 400/);

    await check('quotas are set, edited and deleted', tab, async () => {
        await tab.go('quotas');
        await sees(tab, 'No quotas yet');
        await click(tab, 'Set quotas');
        await fill(tab, { shape: 'user client-id', user: 'anna', producer_byte_rate: '1048576', request_percentage: '12.5' });
        await sees(tab, 'Bytes per second: 1 MiB/s');
        await inspect(tab, 'set-quotas');
        await submit(tab);
        await act(tab, 'Set quotas', { shape: 'ip', ip: '127.0.0.9', connection_creation_rate: '5' });
        await hasColumn(tab, 'Quotas', 'Produce', ['Not set', '1 MiB/s']);
        await inspect(tab, 'quotas');
        await act(tab, 'Edit the quotas of user anna, default client id', { producer_byte_rate: '', consumer_byte_rate: '2048' });
        await act(tab, 'Delete the quotas of IP address 127.0.0.9');
        await hasColumn(tab, 'Quotas', 'Fetch', ['2 KiB/s']);
        assert.deepEqual((await api('quotas')).items[0].values, { consumer_byte_rate: 2048, request_percentage: 12.5 });
    });
}
