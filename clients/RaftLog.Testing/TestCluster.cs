using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;

namespace RaftLog.Testing;

/// <summary>
/// An in-process cluster of real brokers. Tests can stop, crash and restart each broker, and cut the links between
/// brokers. Topics have up to three replicas.
/// </summary>
/// <remarks>
/// Cut links do not affect clients. Thread-safe, except that calls to stop, crash or start the same broker must not
/// overlap.
/// </remarks>
public sealed class TestCluster : IAsyncDisposable
{
    private const int ReplicasMax = 3;

    private static readonly TimeSpan CreationMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly MemoryPeers _network = new();
    private readonly EmbeddedBroker[] _brokers;

    private TestCluster(int nodes, EmbeddedBrokerOptions options)
    {
        Time = new BrokerTime(CatchUpAsync);
        _brokers = new EmbeddedBroker[nodes];
        for (var i = 0; i < nodes; i++)
        {
            var node = new ClusterNodeSettings(i + 1, Seeds: nodes == 1 ? 0 : nodes, self =>
                _network.Open(self, TimeProvider.System)
            )
            {
                Time = Time,
                ApplyDefaults = ApplyDefaults,
            };
            _brokers[i] = new EmbeddedBroker(new HostedBroker(options, node), CreateTopicsAsync);
        }
    }

    /// <summary>The brokers' addresses for a client's <c>bootstrap.servers</c>.</summary>
    public string BootstrapServers => string.Join(',', _brokers.Select(static b => b.BootstrapServers));

    /// <summary>The brokers' comma-separated URLs for a client's <c>schema.registry.url</c>.</summary>
    public string SchemaRegistryUrl => string.Join(',', _brokers.Select(static b => b.SchemaRegistryUrl));

    /// <summary>The brokers, sorted by id.</summary>
    public IReadOnlyList<EmbeddedBroker> Brokers => _brokers;

    /// <summary>The brokers' shared, adjustable clock for retention, session timeouts and offset expiry.</summary>
    public BrokerTime Time { get; }

    /// <summary>Gets a broker by id.</summary>
    /// <param name="node">The broker id, starting at 1.</param>
    /// <exception cref="ArgumentOutOfRangeException">The broker does not exist.</exception>
    public EmbeddedBroker this[int node] => _brokers[CheckId(node) - 1];

    /// <summary>Starts a cluster; completes once clients can use it and its topics.</summary>
    /// <param name="nodes">The number of brokers.</param>
    /// <param name="options">
    /// The options, copied for each broker; null for in-memory brokers without topics. Each broker uses a subfolder of
    /// the data directory.
    /// </param>
    /// <param name="cancellationToken">Cancels the startup.</param>
    /// <exception cref="BrokerStartException">A broker failed to start.</exception>
    /// <exception cref="ArgumentException">A topic, user or ACL cannot be created.</exception>
    public static async Task<TestCluster> StartAsync(
        int nodes = 3,
        EmbeddedBrokerOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(nodes);
        options ??= new EmbeddedBrokerOptions();
        List<NewTopic> topics =
        [
            .. options.Topics.Select(static t => EmbeddedBroker.TopicOf(t.Key, t.Value, configs: null)),
        ];
        var security = new SecuritySetup(options);
        var cluster = new TestCluster(nodes, options);
        try
        {
            await Task.WhenAll(cluster._brokers.Select(b => b.StartAgainAsync(cancellationToken)))
                .ConfigureAwait(false);
            await cluster.SetUpAsync(security, cancellationToken).ConfigureAwait(false);
            await cluster.CreateTopicsAsync(topics, cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc cref="EmbeddedBroker.CreateTopicAsync"/>
    public Task CreateTopicAsync(
        string name,
        int partitions = 1,
        IReadOnlyDictionary<string, string>? configs = null,
        CancellationToken cancellationToken = default
    ) => CreateTopicsAsync([EmbeddedBroker.TopicOf(name, partitions, configs)], cancellationToken);

    /// <summary>
    /// Waits until exactly one running broker serves a partition as leader, and returns that broker's id.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The zero-based partition number.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait. No leader is elected without a majority of the replicas.
    /// </param>
    /// <exception cref="ArgumentException">The topic does not exist, or it has no such partition.</exception>
    public async Task<int> LeaderOfAsync(string topic, int partition = 0, CancellationToken cancellationToken = default)
    {
        var since = Stopwatch.GetTimestamp();
        while (true)
        {
            if (FindLeader(new TopicPartition(topic, partition)) is { } leader)
                return leader;

            // Delay the check, because a producer may be about to auto-create the topic.
            if (Stopwatch.GetElapsedTime(since) > CreationMax)
                CheckExists(topic, partition);
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Cuts the link between two brokers, in both directions.</summary>
    public void Cut(int node, int other) => _network.Isolate(CheckId(node), CheckId(other));

    /// <summary>Cuts a broker off from all others. Clients still reach it.</summary>
    public void Isolate(int node) =>
        _network.Isolate(CheckId(node), [.. Enumerable.Range(1, _brokers.Length).Where(other => other != node)]);

    /// <summary>Restores all links.</summary>
    public void Heal() => _network.Heal();

    /// <summary>Stops all brokers. In-memory data is discarded; data directories are kept.</summary>
    public async ValueTask DisposeAsync()
    {
        Heal();
        await Task.WhenAll(_brokers.Select(static b => b.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private void ApplyDefaults(BrokerOptions options)
    {
        var replicas = Math.Min(_brokers.Length, ReplicasMax).ToString(CultureInfo.InvariantCulture);
        options.TopicDefaults.TryAdd(BrokerConfigs.DefaultReplicationFactor, replicas);
        options.Groups.TryAdd(BrokerConfigs.OffsetsTopicReplicationFactor, replicas);
        options.Groups.TryAdd(BrokerConfigs.GroupInitialRebalanceDelayMs, "0");
        options.Transactions.TryAdd(BrokerConfigs.TransactionStateLogReplicationFactor, replicas);
    }

    /// <summary>
    /// Throws if the partition does not exist according to the controller, which knows every created topic.
    /// </summary>
    private void CheckExists(string topic, int partition)
    {
        if (
            _brokers
                .Select(static b => b.Server?.Member.Metadata)
                .FirstOrDefault(static m => m?.IsController == true)
                ?.Image
            is not { } image
        )
            return;
        if (!image.TryGetTopic(topic, out var found))
            throw new ArgumentException($"There is no topic '{topic}'.", nameof(topic));
        if ((uint)partition >= (uint)found.Partitions.Length)
            throw new ArgumentOutOfRangeException(
                nameof(partition),
                partition,
                $"Topic '{topic}' has {found.Partitions.Length} partitions, counted from 0."
            );
    }

    private int? FindLeader(TopicPartition name)
    {
        var running = _brokers.Select(static b => b.Server).OfType<BrokerServer>().ToList();
        var leaders = running
            .Where(s => s.Node.Partitions.TryGet(name, out var partition) && partition.Status.CanServe)
            .ToList();
        return leaders is [var leader] ? leader.Member.Metadata.SelfId.Value : null;
    }

    private Task CreateTopicsAsync(List<NewTopic> topics, CancellationToken cancellationToken) =>
        topics.Count == 0
            ? Task.CompletedTask
            : OnControllerAsync(controller => controller.CreateHereAsync(topics, cancellationToken), cancellationToken);

    /// <summary>
    /// Creates the users and ACLs. Waits until every broker has them, because clients do not retry a failed
    /// authentication or authorization. All brokers are running.
    /// </summary>
    private async Task SetUpAsync(SecuritySetup security, CancellationToken cancellationToken)
    {
        if (security.IsEmpty)
            return;
        await OnControllerAsync(
                c => security.WriteAsync(c.Server!.Member.Metadata, cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
        while (!Array.TrueForAll(_brokers, b => security.IsIn(b.Server!.Member.Metadata.Image)))
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Changes the metadata. The controller may move, so this retries until the change is applied or rejected.
    /// </summary>
    private async Task OnControllerAsync(Func<EmbeddedBroker, Task> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var controller = _brokers.FirstOrDefault(static b => b.Server?.Member.Metadata.IsController == true);
            try
            {
                if (controller is not null)
                {
                    await change(controller).ConfigureAwait(false);
                    return;
                }
            }
            catch (MetadataUnavailableException)
            {
                // Retry on the next controller.
            }

            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task CatchUpAsync() =>
        Task.WhenAll(_brokers.Select(static b => b.Server?.CatchUpWithCalendarAsync() ?? Task.CompletedTask));

    private int CheckId(int id, [CallerArgumentExpression(nameof(id))] string? parameter = null) =>
        id >= 1 && id <= _brokers.Length
            ? id
            : throw new ArgumentOutOfRangeException(parameter, id, $"Broker ids range from 1 to {_brokers.Length}.");
}
