using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Server;

namespace RaftLog.Testing;

/// <summary>
/// A real in-process broker on a free port of 127.0.0.1, usable by any Kafka client. Instances share no state, so any
/// number can run in parallel.
/// </summary>
/// <remarks>Thread-safe, except that calls to stop, crash, start or dispose the broker must not overlap.</remarks>
public sealed class EmbeddedBroker : IAsyncDisposable
{
    private readonly HostedBroker _broker;
    private readonly Func<List<NewTopic>, CancellationToken, Task> _createTopics;

    /// <param name="broker">The broker.</param>
    /// <param name="createTopics">Creates topics for a cluster member, which may not be the controller.</param>
    internal EmbeddedBroker(HostedBroker broker, Func<List<NewTopic>, CancellationToken, Task>? createTopics = null) =>
        (_broker, _createTopics) = (broker, createTopics ?? broker.CreateTopicsAsync);

    /// <summary>The address for a client's <c>bootstrap.servers</c>. It is stable across restarts.</summary>
    public string BootstrapServers => _broker.BootstrapServers;

    /// <summary>The URL for a client's <c>schema.registry.url</c>. The broker's TLS settings and users apply.</summary>
    public string SchemaRegistryUrl => _broker.SchemaRegistryUrl;

    /// <summary>Injects faults into this broker.</summary>
    public BrokerFaults Faults => _broker.Faults;

    /// <summary>The adjustable clock for retention, session timeouts and offset expiry.</summary>
    public BrokerTime Time => _broker.Time;

    /// <summary>The running server; null while the broker is down.</summary>
    internal BrokerServer? Server => _broker.Server;

    internal BrokerServer RunningServer => Server ?? throw new InvalidOperationException("The broker is down.");

    /// <summary>The bound address of the first Kafka listener.</summary>
    internal IPEndPoint KafkaEndpoint => RunningServer.KafkaEndpoints[0];

    internal IPEndPoint AdminEndpoint => RunningServer.AdminEndpoint;

    /// <summary>Starts a broker; completes once clients can use it and its topics.</summary>
    /// <param name="options">The options, which are copied; null for an in-memory broker without topics.</param>
    /// <param name="cancellationToken">Cancels the startup.</param>
    /// <exception cref="BrokerStartException">The broker failed to start.</exception>
    /// <exception cref="ArgumentException">A topic, user or ACL cannot be created.</exception>
    public static async Task<EmbeddedBroker> StartAsync(
        EmbeddedBrokerOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new EmbeddedBrokerOptions();
        List<NewTopic> topics = [.. options.Topics.Select(static t => TopicOf(t.Key, t.Value, configs: null))];
        var security = new SecuritySetup(options);
        var broker = new HostedBroker(options);
        try
        {
            await broker.StartAsync(cancellationToken).ConfigureAwait(false);
            // Server is not null: the broker has started.
            await security.WriteAsync(broker.Server!.Member.Metadata, cancellationToken).ConfigureAwait(false);
            await broker.CreateTopicsAsync(topics, cancellationToken).ConfigureAwait(false);
            return new EmbeddedBroker(broker);
        }
        catch
        {
            await broker.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a topic and waits until it is usable. An existing topic is left unchanged.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="configs">Topic configs by Kafka name, such as <c>["cleanup.policy"] = "compact"</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The broker rejected the topic.</exception>
    public Task CreateTopicAsync(
        string name,
        int partitions = 1,
        IReadOnlyDictionary<string, string>? configs = null,
        CancellationToken cancellationToken = default
    ) => _createTopics([TopicOf(name, partitions, configs)], cancellationToken);

    /// <summary>
    /// Simulates a power loss: disconnects clients and discards data that was not fsynced. Records acknowledged with
    /// acks=all survive. With a data directory this simulates only a process kill, because the files are left
    /// unchanged.
    /// </summary>
    public Task CrashAsync() => _broker.CrashAsync();

    /// <summary>Shuts the broker down gracefully and keeps its data.</summary>
    public Task StopAsync() => _broker.StopAsync();

    /// <summary>
    /// Restarts the broker after <see cref="CrashAsync"/> or <see cref="StopAsync"/>, with the same address and data.
    /// </summary>
    /// <param name="cancellationToken">Cancels the startup.</param>
    /// <exception cref="BrokerStartException">The broker failed to start.</exception>
    /// <exception cref="InvalidOperationException">The broker is already running.</exception>
    /// <exception cref="ObjectDisposedException">The broker was disposed.</exception>
    public Task StartAgainAsync(CancellationToken cancellationToken = default) => _broker.StartAsync(cancellationToken);

    /// <summary>
    /// Stops the broker and disconnects its clients. In-memory data is discarded; a data directory is kept.
    /// </summary>
    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    internal Task CreateHereAsync(List<NewTopic> topics, CancellationToken cancellationToken) =>
        _broker.CreateTopicsAsync(topics, cancellationToken);

    internal static NewTopic TopicOf(string name, int partitions, IReadOnlyDictionary<string, string>? configs)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions);
        return new NewTopic
        {
            Name = name,
            Id = Guid.Empty, // The broker that creates the topic chooses the id.
            Partitions = partitions,
            Configs =
            [
                .. (configs ?? new Dictionary<string, string>()).Select(static c =>
                    KeyValuePair.Create(c.Key, (string?)c.Value)
                ),
            ],
        };
    }
}
