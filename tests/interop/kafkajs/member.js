// A member of a consumer group (kafkajs, its own round robin) that says on stdout what it does; tests/RaftLog.Chaos/Groups/GroupMember.cs
// has the lines. It leaves when its input ends.
//   node member.js BOOTSTRAP GROUP TOPIC SESSION_MS
const fs = require('fs')
const { Kafka, logLevel } = require('kafkajs')

const [bootstrap, groupId, topic, session] = process.argv.slice(2)
const sessionTimeout = Number(session)
const retry = { initialRetryTime: 50, maxRetryTime: 300, retries: 3 }

// Written at once, whatever stdout is: what was said before a kill -9 must be heard.
function write(line) {
  for (let rest = Buffer.from(`${line}\n`); rest.length > 0;) {
    try {
      rest = rest.subarray(fs.writeSync(1, rest))
    } catch (error) {
      if (error.code !== 'EAGAIN') throw error
    }
  }
}

function say(kind, ...words) {
  write([kind, process.hrtime.bigint(), ...words].join(' '))
}

// What the newest generation gave. A batch that was fetched before may still wait when the next generation has begun, and its commit would
// count: kafkajs sends it with the generation of the moment.
let held = null

// Null between two generations.
function hold(partitions) {
  held = partitions && new Set(partitions)
  say('A', (partitions ?? []).join(','))
}

async function consumeBatch({ batch, resolveOffset, heartbeat, commitOffsetsIfNecessary, isStale, isRunning }) {
  if (isStale() || !isRunning() || batch.messages.length === 0) return
  // When joining again fails by an error that may pass, as at a coordinator that loads, kafkajs repeats the fetching and not the joining. Its
  // heartbeats go on, so nobody else would get its partitions. This error makes it join.
  if (!held) throw Object.assign(new Error('records came before the group was joined again'), { type: 'REBALANCE_IN_PROGRESS' })
  if (!held.has(batch.partition)) return
  const from = Number(batch.messages[0].offset)
  const to = Number(batch.messages[batch.messages.length - 1].offset) + 1
  if (to - from !== batch.messages.length) throw new Error(`offsets ${from} to ${to} in ${batch.messages.length} records`)
  say('D', batch.partition, from, to)
  say('C', `${batch.partition}:${to}`)
  // The batch's own commit throws the coordinator's error as it is, by which the consumer knows that it has to join again. The consumer's
  // commitOffsets wraps it, which ends the consumer, and says nothing at all when that has stopped.
  await commitOffsetsIfNecessary({ topics: [{ topic, partitions: [{ partition: batch.partition, offset: String(to) }] }] })
  say('K', `${batch.partition}:${to}`)
  // Only now: what could not be committed is fetched again.
  resolveOffset(String(to - 1))
  await heartbeat()
}

async function main() {
  const kafka = new Kafka({
    clientId: 'member',
    brokers: bootstrap.split(','),
    logLevel: logLevel.INFO,
    connectionTimeout: 1000,
    requestTimeout: sessionTimeout,
    // Few retries: a broker that is gone is asked again and again before the metadata is.
    retry,
  })
  const consumer = kafka.consumer({
    groupId,
    sessionTimeout,
    rebalanceTimeout: sessionTimeout,
    heartbeatInterval: 500,
    maxWaitTimeInMs: 100,
    metadataMaxAge: 5000,
    retry: { ...retry, restartOnFailure: async () => true },
  })
  let isLeaving = false
  const run = () => consumer.run({ autoCommit: false, eachBatchAutoResolve: false, eachBatch: consumeBatch })
  consumer.on(consumer.events.GROUP_JOIN, event => hold(event.payload.memberAssignment[topic] || []))
  consumer.on(consumer.events.REBALANCING, () => hold(null))
  consumer.on(consumer.events.CRASH, event => {
    // It has left the group. What kafkajs takes for final is not: whoever uses it begins anew here.
    hold(null)
    say('R')
    write(`E ${event.payload.error}, restarts by itself: ${event.payload.restart}`)
    if (!event.payload.restart) setTimeout(() => isLeaving || run().catch(fail), 100)
  })
  process.stdin.resume()
  process.stdin.on('end', async () => {
    isLeaving = true
    await consumer.disconnect()
    process.exit(0)
  })
  await begin(consumer)
  await run()
}

// A partition that has no leader at the moment makes the subscription fail for good.
async function begin(consumer) {
  for (;;) {
    try {
      await consumer.connect()
      return await consumer.subscribe({ topic, fromBeginning: true })
    } catch (error) {
      write(`E ${error.message}`)
      await new Promise(resolve => setTimeout(resolve, 100))
    }
  }
}

function fail(error) {
  write(`E ${error.stack}`)
  process.exit(1)
}

main().catch(fail)
