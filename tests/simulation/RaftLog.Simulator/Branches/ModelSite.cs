using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Simulation;
using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator.Branches;

/// <summary>The cluster that the clients use at present, with its group coordinator.</summary>
internal sealed class ModelSite
{
    internal const string Input = "input";

    private readonly Bucket _bucket;
    private readonly DeterministicRandom _random;

    // The images that a new coordinator's broker may have, oldest first.
    private readonly List<MetadataImage> _images = [];
    private ModelCoordinator? _coordinator;
    private int _clusters;
    private int _tokens;

    /// <summary>Nothing expires during a run. The backup model checks the deletion of objects.</summary>
    internal ModelSite(EventLoop loop, DeterministicRandom random)
        : this(
            new Bucket(
                loop,
                new RemoteStorageOptions
                {
                    DeleteDelay = TimeSpan.FromHours(12),
                    UploadInterval = TimeSpan.FromMinutes(1),
                }
            ),
            random
        ) { }

    private ModelSite(Bucket bucket, DeterministicRandom random)
    {
        (_bucket, _random) = (bucket, random);
        Start(ModelCluster.NewDisk(random.NextUInt64()));
    }

    internal static ImmutableArray<KeyValuePair<string, string?>> Configs { get; } =
    [new(TopicConfigs.RemoteStorageEnable, "true"), new(TopicConfigs.RetentionMs, "-1")];

    internal ModelCluster Cluster { get; private set; } = null!; // Set by Start.

    internal EventLoop Loop => _bucket.Loop;

    /// <summary>Loads a coordinator if none is loaded. It has current metadata, which is not confirmed.</summary>
    internal ModelCoordinator Coordinator => _coordinator ??= Load(Cluster.Image);

    internal ModelLog Offsets => Logs(TopicNames.ConsumerOffsets)[0];

    internal bool HasInput => Cluster.Image.TopicsByName.ContainsKey(Input);

    internal static List<(byte[] Key, byte[]? Value)> RecordsOf(IEnumerable<int> tokens) =>
        [.. tokens.Select(static token => (BitConverter.GetBytes(token), (byte[]?)[]))];

    internal int NewToken() => ++_tokens;

    internal void Note(string line) => Loop.Note(line);

    /// <summary>Returns a topic's partitions once they serve; none if the topic does not exist.</summary>
    internal List<ModelLog> Logs(string name)
    {
        if (!Cluster.Image.TryGetTopic(name, out var topic))
            return [];
        var groups = topic.Partitions.Select(each => topic.GroupOf(each.Index)).ToList();
        Loop.RunUntil(
            () => groups.TrueForAll(group => Cluster.Broker.Find(group)?.Status.CanServe == true),
            "an election"
        );
        return groups.ConvertAll(group => new ModelLog(Cluster, Cluster.Broker.Find(group)!)); // Each serves.
    }

    internal T Decide<T>(Func<MetadataMachine, Decision<T>> decide)
    {
        T result = default!; // Run sets it.
        Cluster.Broker.Run(() => result = Cluster.Broker.Metadata.Decide(decide));
        return result;
    }

    internal void CreateTopic(string name, int partitions)
    {
        var topic = new NewTopic
        {
            Name = name,
            Id = Cluster.Broker.Metadata.NewTopicId(),
            Partitions = partitions,
            ReplicationFactor = 1,
            Configs = Configs,
        };
        Decide(machine => machine.DecideCreateTopics([topic], validateOnly: false));
    }

    internal void CreateInternalTopics()
    {
        foreach (var name in new[] { TopicNames.ConsumerOffsets, TopicNames.Schemas })
            Decide(machine => machine.DecideCreateInternalTopic(name, Cluster.Broker.Metadata.NewTopicId(), 1));
    }

    internal void SetConfig(ConfigResource resource, string name, string value)
    {
        ResourceAlterations change = new(resource, [new(ConfigOperation.Set, name, value)]);
        Invariant.Check(
            Decide(machine => machine.DecideIncrementalAlterConfigs([change], validateOnly: false))[0].Error
                == ErrorCode.None
        );
    }

    /// <summary>Starts an empty cluster beside this one.</summary>
    internal ModelSite NewSite() => new(_bucket, _random.Fork());

    internal void BackUp()
    {
        Cluster.Image.TopicsByName.Keys.ToList().ForEach(name => Logs(name));
        Cluster.Broker.Await(() => Cluster.Broker.Backup.BackUpAsync(new UploadOrder(), CancellationToken.None));
    }

    /// <summary>Starts another cluster, to which the clients connect from now on.</summary>
    internal void Start(ClusterSnapshot origin)
    {
        Cluster = new ModelCluster($"cluster{++_clusters}", _bucket, origin, _random.Fork());
        _images.Clear();
        Resume();
    }

    /// <summary>Starts the stopped broker.</summary>
    internal void Resume()
    {
        Cluster.Start();
        _coordinator = null;
    }

    /// <summary>Notes the metadata before a change, so that a coordinator can miss the change.</summary>
    internal void RememberMetadata()
    {
        if (_images.Count == 0 || _images[^1] != Cluster.Image)
            _images.Add(Cluster.Image);
    }

    /// <summary>Moves the coordinator to a broker that may have missed any number of metadata changes.</summary>
    internal void FailOver()
    {
        RememberMetadata();
        _coordinator = Load(_images[_random.Next(_images.Count)]);
        if (_coordinator.Image != Cluster.Image)
            Loop.Statistics.Sometimes("stale coordinator");
    }

    internal void CatchUp(bool confirms = true) => Coordinator.Apply(Cluster.Image, confirms);

    /// <summary>Ends the staleness of all brokers.</summary>
    internal void ForgetOldMetadata()
    {
        _images.Clear();
        CatchUp();
    }

    private ModelCoordinator Load(MetadataImage image) => new(Cluster, Offsets, image);
}
