using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

/// <summary>
/// Drives a metadata state machine. Each decision is encoded, decoded and replayed here and on a follower, whose state
/// must stay byte-identical.
/// </summary>
internal sealed class Controller
{
    private readonly MetadataMachine _follower;
    private int _ids;
    private long _reports;

    public Controller(int brokers, int formatLevelMax)
        : this(brokers) => Machine = Copy(Machine, formatLevelMax);

    public Controller(int brokers = 1, Func<int, string?>? rack = null, params (string Name, string Value)[] statics)
    {
        var configs = StaticConfigs.Create(
            statics.Select(static s => KeyValuePair.Create(s.Name, s.Value)),
            out var problems
        );
        Assert.Empty(problems);
        Lookup = new ConfigLookup(new NodeId(1), configs);
        Machine = new MetadataMachine(Lookup);
        // A follower's own configuration must make no difference.
        _follower = new MetadataMachine(new ConfigLookup(new NodeId(2), StaticConfigs.Empty));
        Run(Machine.DecideForm());
        for (var id = 1; id <= brokers; id++)
            Assert.True(Run(Machine.DecideRegisterBroker(Broker(id, rack?.Invoke(id)))).Succeeded);
    }

    public MetadataMachine Machine { get; }

    public ConfigLookup Lookup { get; }

    public MetadataImage Image => Machine.Image;

    public List<byte[]> Log { get; } = [];

    public static BrokerImage Broker(int id, string? rack = null, int uuid = 0) =>
        new()
        {
            Id = new NodeId(id),
            NodeUuid = new Guid(id, (short)uuid, 0, 0, 0, 0, 0, 0, 0, 0, 1),
            Rack = rack,
            Endpoints =
            [
                new("external", "localhost", 9091 + id, "PLAINTEXT"),
                new("internal", $"node{id}", 9092, "SSL"),
            ],
            FormatLevelMin = ClusterFeatures.FormatLevelMin,
            FormatLevelMax = ClusterFeatures.FormatLevelMax,
        };

    private MetadataMachine Copy(MetadataMachine machine, int formatLevelMax)
    {
        var copy = new MetadataMachine(Lookup) { FormatLevelMax = formatLevelMax };
        copy.ResetTo(machine.Image);
        return copy;
    }

    public Guid NextId() => Id(++_ids);

    /// <summary>
    /// A valid topic id. The number varies the bytes that select the first broker in replica placement.
    /// </summary>
    public static Guid Id(int number) => new(number, 1, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 7);

    public TResult Run<TResult>(Decision<TResult> decision)
    {
        if (decision.Records.IsEmpty)
            return decision.Result;
        Assert.Null(FormatLevels.FindPremature(Image, decision.Records));
        var payload = new ArrayBufferWriter<byte>();
        MetadataRecordCodec.Write(payload, decision.Records);
        Log.Add(payload.WrittenSpan.ToArray());
        Machine.Replay(decision.Records);
        _follower.Replay(MetadataRecordCodec.Read(payload.WrittenMemory));
        Assert.Equal(Snapshot(Machine.Image), Snapshot(_follower.Image));
        Assert.Equal(Describe(Machine.Image), Describe(_follower.Image));

        // The controller does this at the next heartbeat.
        Run(Machine.DecideRaiseFormatLevel());
        return decision.Result;
    }

    public CreateTopicResult Create(
        string name,
        int partitions = 1,
        short factor = 1,
        params (string Name, string? Value)[] configs
    ) => Run(Machine.DecideCreateTopics([New(name, partitions, factor, configs)], false)).Single();

    public NewTopic New(
        string name,
        int partitions = 1,
        short factor = 1,
        params (string Name, string? Value)[] configs
    ) =>
        new()
        {
            Name = name,
            Id = NextId(),
            Partitions = partitions,
            ReplicationFactor = factor,
            Configs = [.. configs.Select(static c => KeyValuePair.Create(c.Name, c.Value))],
        };

    public NewTopic Assigned(string name, params int[][] replicas) =>
        new()
        {
            Name = name,
            Id = NextId(),
            Assignments =
            [
                .. replicas.Select(static (brokers, partition) => new ReplicaAssignment(partition, [.. brokers])),
            ],
        };

    public AlterConfigsResult Alter(
        ConfigResource resource,
        params (ConfigOperation Operation, string Name, string? Value)[] changes
    ) =>
        Run(
                Machine.DecideIncrementalAlterConfigs(
                    [
                        new(
                            resource,
                            [.. changes.Select(static c => new ConfigAlteration(c.Operation, c.Name, c.Value))]
                        ),
                    ],
                    false
                )
            )
            .Single();

    public TopicImage Topic(string name) => Image.TopicsByName[name];

    public string? Config(string topic, string name) => Topic(topic).Configs.GetValueOrDefault(name);

    /// <summary>A well-formed credential derived from <paramref name="seed"/>.</summary>
    public static ScramCredential Credential(
        ScramMechanism mechanism,
        byte seed = 1,
        int iterations = ScramCredential.IterationsMin
    )
    {
        var bytes = ScramCredential.HashBytesOf(mechanism);
        return new(
            iterations,
            [seed, 2, 3],
            [.. Enumerable.Repeat(seed, bytes)],
            [.. Enumerable.Repeat((byte)(seed + 1), bytes)]
        );
    }

    public static byte[] Snapshot(MetadataImage image)
    {
        var output = new ArrayBufferWriter<byte>();
        MetadataMachine.TakeSnapshot(image, output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Dumps an image as text without using the snapshot code, to reveal state that snapshots omit.</summary>
    public static string Describe(MetadataImage image)
    {
        var lines = new List<string>
        {
            $"format {image.FormatLevel} epoch {image.FeaturesEpoch} producers {image.NextProducerId}",
            $"features {string.Join(' ', image.Features)}",
            $"defaults {string.Join(' ', image.DefaultBrokerConfigs)}",
        };
        lines.AddRange(
            image.Brokers.Values.Select(static b =>
                $"broker {b with { Endpoints = [] }} {string.Join(' ', b.Endpoints)}"
            )
        );
        lines.AddRange(
            image.Users.Values.SelectMany(
                static u => u.Credentials,
                static (u, c) =>
                    $"user {u.Name} {c.Mechanism} {c.Credential.Iterations} {string.Join(',', c.Credential.Salt)} {string.Join(',', c.Credential.StoredKey)} {string.Join(',', c.Credential.ServerKey)}"
            )
        );
        lines.AddRange(
            image.Mirrors.Values.Select(static m =>
                $"mirror {m} {string.Join(' ', m.Topics)} {string.Join(' ', m.ExcludedTopics)} {string.Join(' ', m.Groups)}"
            )
        );
        lines.AddRange(image.Acls.Select(static rule => rule.ToString()));
        lines.AddRange(image.Quotas.Select(static q => $"quotas of {q.Key} {string.Join(' ', q.Value)}"));
        lines.AddRange(image.BrokerConfigs.Select(static c => $"configs of {c.Key} {string.Join(' ', c.Value)}"));
        lines.AddRange(
            image.TopicsByName.Values.Select(static t =>
                $"topic {t.Name} {t.Id} {t.IsInternal} {t.Mirror} {string.Join(' ', t.Partitions.Select(static p => $"{p.Index}:{Describe(p)}"))} {string.Join(' ', t.Configs)}"
            )
        );
        lines.AddRange(image.TopicsById.Select(static t => $"id {t.Key} {t.Value.Name}").Order(StringComparer.Ordinal));
        lines.AddRange(
            image
                .DeletedTopics.Values.Select(static t =>
                    $"deleted {t.Id} {t.Name} {string.Join(',', t.AwaitedBrokers)}"
                )
                .Order(StringComparer.Ordinal)
        );
        lines.AddRange(
            image
                .NamesByNormalizedName.Select(static n => $"unified {n.Key} {string.Join(' ', n.Value)}")
                .Order(StringComparer.Ordinal)
        );
        return string.Join('\n', lines);
    }

    public static string Describe(PartitionImage p) =>
        $"{string.Join('/', p.InitialVoters)} from {p.Survivor} at {string.Join('/', p.Assignment)} to {string.Join('/', p.Target)}"
        + $" led {p.Leader}@{p.LeaderEpoch} configured {p.State.ConfigurationIndex} voters {string.Join('/', p.State.Voters)}"
        + $" learners {string.Join('/', p.State.Learners)} in sync {string.Join('/', p.State.InSync)}";

    /// <summary>Sends a leader's report. By default its sequence number is higher than all earlier ones.</summary>
    public MetadataResult Report(
        int reporter,
        string topic,
        int partition,
        int epoch,
        int[] voters,
        int[]? learners = null,
        int[]? inSync = null,
        long index = 1,
        long? number = null
    ) =>
        Run(
            Machine.DecideReportPartitions(
                new NodeId(reporter),
                [Row(topic, partition, epoch, voters, learners, inSync, index, number)]
            )
        );

    public PartitionReportRow Row(
        string topic,
        int partition,
        int epoch,
        int[] voters,
        int[]? learners = null,
        int[]? inSync = null,
        long index = 1,
        long? number = null
    ) =>
        new(
            Topic(topic).GroupOf(partition),
            new Term(epoch),
            [.. (inSync ?? voters).Select(static id => new NodeId(id))],
            [.. voters.Select(Identity)],
            [.. (learners ?? []).Select(Identity)],
            new LogIndex(index),
            number ?? ++_reports
        );

    public ReassignmentResult Reassign(string topic, int partition, int[]? replicas, bool allowFactorChange = true) =>
        Run(Machine.DecideReassign([new(topic, partition, replicas is null ? null : [.. replicas])], allowFactorChange))
            .Single();

    public PartitionImage Partition(string topic, int partition = 0) => Topic(topic).Partitions[partition];

    /// <summary>A broker's registered identity, or the identity it would register with.</summary>
    public ReplicaIdentity Identity(int id) =>
        Image.Brokers.TryGetValue(id, out var broker) ? broker.Identity : Broker(id).Identity;

    public static void AssertRefused(ErrorCode error, string text, ErrorCode actualError, string? actualText)
    {
        Assert.Equal(text, actualText);
        Assert.Equal(error, actualError);
    }

    public static string Replicas(TopicImage topic) =>
        string.Join(
            " ",
            topic.Partitions.Select(static p =>
                string.Join(
                    ",",
                    p.InitialVoters.Select(static v => v.Node.Value.ToString(CultureInfo.InvariantCulture))
                )
            )
        );
}
