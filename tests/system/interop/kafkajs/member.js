// A kafkajs group member (round-robin assignor) that prints its events and leaves the group when stdin closes.
// tests/system/RaftLog.Chaos/Groups/GroupMember.cs documents the output format.
//   node member.js BOOTSTRAP GROUP TOPIC SESSION_MS
const fs = require('fs')
const { Kafka, logLevel } = require('kafkajs')

const [bootstrap, groupId, topic, session] = process.argv.slice(2)
const sessionTimeout = Number(session)
const retry = { initialRetryTime: 50, maxRetryTime: 300, retries: 3 }

// Writes synchronously to any kind of stdout, so that SIGKILL cannot lose the line.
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

// The current generation's assignment. A batch fetched before a rebalance may still be queued after it, and its commit
// would be accepted, because kafkajs commits with the current generation id.
let held = null

// The partitions are null during a rebalance.
function hold(partitions) {
  held = partitions && new Set(partitions)
  say('A', (partitions ?? []).join(','))
}

async function consumeBatch({ batch, resolveOffset, heartbeat, commitOffsetsIfNecessary, isStale, isRunning }) {
  if (isStale() || !isRunning() || batch.messages.length === 0) return
  // If a rejoin fails with a retriable error, such as a loading coordinator, kafkajs retries the fetch but not the
  // join. It keeps heartbeating, so no other member would get its partitions. This error forces a rejoin.
  if (!held) throw Object.assign(new Error('records came before the group was joined again'), { type: 'REBALANCE_IN_PROGRESS' })
  if (!held.has(batch.partition)) return
  const from = Number(batch.messages[0].offset)
  const to = Number(batch.messages[batch.messages.length - 1].offset) + 1
  if (to - from !== batch.messages.length) throw new Error(`offsets ${from} to ${to} in ${batch.messages.length} records`)
  say('D', batch.partition, from, to)
  say('C', `${batch.partition}:${to}`)
  // The batch's commit function throws the coordinator's error unchanged, which triggers a rejoin.
  // consumer.commitOffsets wraps the error, which stops the consumer, and silently does nothing once the consumer has
  // stopped.
  await commitOffsetsIfNecessary({ topics: [{ topic, partitions: [{ partition: batch.partition, offset: String(to) }] }] })
  say('K', `${batch.partition}:${to}`)
  // Resolve only after the commit, so that records are fetched again if the commit fails.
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
    // Few retries, because kafkajs exhausts them on a dead broker before it refreshes the metadata.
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
    // The consumer has left the group. kafkajs treats some recoverable errors as fatal, so restart the consumer as an
    // application would.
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

// Retries, because kafkajs fails the subscription permanently if a partition is temporarily leaderless.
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
