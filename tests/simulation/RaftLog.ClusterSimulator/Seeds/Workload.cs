using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>The applications besides the idempotent producers. Each that reads has a group of the same name.</summary>
internal enum Application
{
    Transfers,
    ClassicGroup,
    ConsumerGroup,
    Processor,
    Queue,
}

/// <summary>Runs the client programs, and starts them again after they were killed.</summary>
internal sealed class Workload(SimulatedCluster cluster, Swarm swarm, Ledger ledger)
{
    private readonly World _world = cluster.World;
    private readonly List<ClientProgram> _programs = [];

    /// <summary>While true, the producers write new records.</summary>
    internal bool MayWrite { get; set; } = true;

    internal IReadOnlyList<ClientProgram> Programs => _programs;

    internal IEnumerable<Application> Readers => swarm.Applications.Where(static each => each != Application.Transfers);

    internal void Start()
    {
        for (var index = 0; index < swarm.Partitions; index++)
        {
            var partition = new TopicPartition(Topics.Events, index);
            Add(null, client =>
                new IdempotentProducer(client, partition, ledger).RunAsync(() => MayWrite, pauseMsMax: 600)
            );
        }

        foreach (var application in swarm.Applications)
        {
            for (var instances = 1 + _world.Random.Next(2); instances > 0; instances--)
            {
                var (transactionalId, isModern) = ($"{application}-{instances}", _world.Random.Chance(0.5));
                Add(application, client =>
                    RunAsync(application, client, new(client, transactionalId, isModern, ledger), isModern)
                );
            }
        }
    }

    private void Add(Application? application, Func<KafkaClient, Task> run)
    {
        _programs.Add(
            new ClientProgram(cluster, $"{application?.ToString() ?? "Producer"}-{_programs.Count}", application, run)
        );
        _programs[^1].Restart();
    }

    private Task RunAsync(Application application, KafkaClient client, TransactionalProducer producer, bool isModern)
    {
        var group = $"{application}";
        GroupMember member =
            application == Application.ConsumerGroup || (application == Application.Processor && isModern)
                ? new ConsumerProtocolMember(client, group, Topics.Events)
                : new ClassicMember(client, group, Topics.Events);
        return application switch
        {
            Application.Transfers => TransferAsync(client, producer),
            Application.Processor => new ExactlyOnceProcessor(member, producer, ledger).RunAsync(),
            Application.Queue => new QueueWorker(client, group, Topics.Events, ledger).RunAsync(),
            _ => new PlainConsumer(member, swarm.Habits, ledger).RunAsync(),
        };
    }

    /// <summary>Writes transactions of one record in each of some partitions, and aborts some of them.</summary>
    private async Task TransferAsync(KafkaClient client, TransactionalProducer producer)
    {
        for (var written = 0; MayWrite; await client.Time.DelayAsync(_world.RandomTime(1, 500)))
        {
            var records = Enumerable
                .Range(0, 1 + _world.Random.Next(3))
                .ToLookup(
                    _ => new TopicPartition(Topics.Events, _world.Random.Next(swarm.Partitions)),
                    _ => $"{client.Name}/{written++}"
                );
            await producer.RunAsync(records, commits: _world.Random.Chance(0.8));
        }
    }
}
