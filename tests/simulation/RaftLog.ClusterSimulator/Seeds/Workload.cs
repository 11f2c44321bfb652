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
    Redrive,
    Schemas,
}

/// <summary>Runs the client programs, and starts them again after they were killed.</summary>
internal sealed class Workload(Func<SimulatedCluster> cluster, Swarm swarm, Ledger ledger)
{
    private readonly World _world = cluster().World;
    private readonly List<ClientProgram> _programs = [];

    /// <summary>While true, the producers write new records.</summary>
    internal bool MayWrite { get; set; } = true;

    internal IReadOnlyList<ClientProgram> Programs => _programs;

    internal IEnumerable<Application> Readers =>
        swarm.Applications.Where(static each => each is not (Application.Transfers or Application.Schemas));

    internal void Start()
    {
        for (var index = 0; index < swarm.Partitions; index++)
        {
            var partition = new TopicPartition(Topics.Events, index);
            Add(null, client =>
                new IdempotentProducer(client, partition, ledger).RunAsync(() => MayWrite, pauseMsMax: 1200)
            );
        }

        foreach (var application in swarm.Applications)
        {
            for (var instances = IsSingle(application) ? 1 : 1 + _world.Random.Next(2); instances > 0; instances--)
            {
                var (transactionalId, isModern) = ($"{application}-{instances}", _world.Random.Chance(0.5));
                Add(application, client =>
                    RunAsync(application, client, new(client, transactionalId, isModern, ledger), isModern)
                );
            }
        }
    }

    internal bool HasOutputs(Application reader) =>
        swarm.HasOutputs || reader is Application.Processor or Application.Redrive;

    internal void Stop(Func<Application?, bool> selects) =>
        _programs.FindAll(program => selects(program.Application)).ForEach(static program => program.Stop());

    /// <summary>Starts the stopped programs in a random order.</summary>
    internal Task ResumeAsync() =>
        Task.WhenAll(
            _programs
                .FindAll(static program => program.IsStopped)
                .Select(async program =>
                {
                    await _world.DelayAsync(_world.RandomTime(0, 2000));
                    program.Resume();
                })
        );

    /// <summary>Another member's commit would lift the fence that rejects a kept position.</summary>
    private bool IsSingle(Application application) =>
        application >= Application.Redrive
        || (
            swarm.Habits.HasFlag(Habits.KeepsPositions)
            && application is Application.ClassicGroup or Application.ConsumerGroup
        );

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
        var outputs = swarm
            .PartitionsOf(Topics.Results)
            .ConvertAll(partition => new IdempotentProducer(client, partition, ledger));
        return application switch
        {
            Application.Transfers => TransferAsync(client, producer),
            Application.Processor => new ExactlyOnceProcessor(member, producer, ledger).RunAsync(),
            Application.Queue => new QueueWorker(client, group, Topics.Events, ledger)
            {
                WriteOutputs = swarm.HasOutputs
                    ? records => outputs[records[0].Partition.Partition].WriteOutputsAsync(records)
                    : null,
                RejectChance = swarm.HasDeadLetters ? 0.3 : 0,
            }.RunAsync(),
            Application.Redrive => new Redrive(client, group, outputs[0], ledger).RunAsync(
                swarm.PartitionsOf(Topics.Events)
            ),
            Application.Schemas => new SchemaClient(client, ledger.Schemas).RunAsync(() => MayWrite),
            _ => new PlainConsumer(
                member,
                swarm.HasOutputs ? _world.Pick(outputs) : null,
                swarm.Habits,
                ledger
            ).RunAsync(),
        };
    }

    /// <summary>Writes transactions of one record in each of some partitions, and aborts some of them.</summary>
    private async Task TransferAsync(KafkaClient client, TransactionalProducer producer)
    {
        // Some applications create a producer with a new transactional id for each job.
        var newIdChance = _world.Pick([0, 0.3]);
        for (var written = 0; MayWrite; await client.Time.DelayAsync(_world.RandomTime(1, 500)))
        {
            var records = Enumerable
                .Range(0, 1 + _world.Random.Next(3))
                .ToLookup(
                    _ => new TopicPartition(Topics.Events, _world.Random.Next(swarm.Partitions)),
                    _ => $"{client.Name}/{written++}"
                );
            await producer.RunAsync(records, commits: _world.Random.Chance(0.8));
            if (_world.Random.Chance(newIdChance))
                producer = new(client, $"{client.Name}/{written}", usesProtocolV2: _world.Random.Chance(0.5), ledger);
        }
    }
}
