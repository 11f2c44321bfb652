using RaftLog.Coordination.Metadata;
using RaftLog.Server;

namespace RaftLog.Testing;

/// <summary>
/// A real broker inside this process, on a free port of 127.0.0.1. Any Kafka client can use it. As many as a test needs run beside each other:
/// they share nothing.
/// </summary>
/// <remarks>Thread-safe, except that one call at a time may stop, crash, start or dispose it.</remarks>
public sealed class EmbeddedBroker : IAsyncDisposable
{
    private readonly HostedBroker _broker;
    private readonly Func<List<NewTopic>, CancellationToken, Task> _createTopics;

    /// <param name="broker">The broker.</param>
    /// <param name="createTopics">For one of several, which cannot do so by itself.</param>
    internal EmbeddedBroker(HostedBroker broker, Func<List<NewTopic>, CancellationToken, Task>? createTopics = null) =>
        (_broker, _createTopics) = (broker, createTopics ?? broker.CreateTopicsAsync);

    /// <summary>Its address for a client's <c>bootstrap.servers</c>. It stays the same when the broker is started again.</summary>
    public string BootstrapServers => _broker.BootstrapServers;

    /// <summary>What goes wrong on purpose.</summary>
    public BrokerFaults Faults => _broker.Faults;

    /// <summary>The clock by which its data grow old.</summary>
    public BrokerTime Time => _broker.Time;

    /// <summary>What runs at the moment; null while it is down.</summary>
    internal BrokerServer? Server => _broker.Server;

    /// <summary>Starts a broker; completes once clients can use it and its topics.</summary>
    /// <param name="options">Copied; null for a broker without topics that keeps its data in memory.</param>
    /// <param name="cancellationToken">Gives up the start.</param>
    /// <exception cref="BrokerStartException">It cannot start; the message says why.</exception>
    /// <exception cref="ArgumentException">A topic, user or ACL cannot be created; the message says why.</exception>
    public static async Task<EmbeddedBroker> StartAsync(EmbeddedBrokerOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new EmbeddedBrokerOptions();
        List<NewTopic> topics = [.. options.Topics.Select(static t => TopicOf(t.Key, t.Value, configs: null))];
        var security = new SecuritySetup(options);
        var broker = new HostedBroker(options);
        try
        {
            await broker.StartAsync(cancellationToken).ConfigureAwait(false);
            await security.WriteAsync(broker.Server!.Member.Metadata, cancellationToken).ConfigureAwait(false); // it has started
            await broker.CreateTopicsAsync(topics, cancellationToken).ConfigureAwait(false);
            return new EmbeddedBroker(broker);
        }
        catch
        {
            await broker.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a topic; completes once it can be used. One that exists stays as it is.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="partitions">How many partitions.</param>
    /// <param name="configs">Kafka's topic configs, by Kafka's names: <c>["cleanup.policy"] = "compact"</c>.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ArgumentException">The broker refuses the topic; the message says why.</exception>
    public Task CreateTopicAsync(
        string name, int partitions = 1, IReadOnlyDictionary<string, string>? configs = null, CancellationToken cancellationToken = default) =>
        _createTopics([TopicOf(name, partitions, configs)], cancellationToken);

    /// <summary>
    /// Ends the broker as a power cut does. Clients are cut off, and what was not synced is lost: no record that was acknowledged with acks=all.
    /// A broker whose data are in a folder only ends as if killed, since the files stay as they are.
    /// </summary>
    public Task CrashAsync() => _broker.CrashAsync();

    /// <summary>Stops the broker in order, as for an upgrade. Its data stay.</summary>
    public Task StopAsync() => _broker.StopAsync();

    /// <summary>Starts it again after <see cref="CrashAsync"/> or <see cref="StopAsync"/>: at the same address, with the data that it had.</summary>
    /// <param name="cancellationToken">Gives up the start.</param>
    /// <exception cref="BrokerStartException">It cannot start; the message says why.</exception>
    /// <exception cref="InvalidOperationException">It runs.</exception>
    /// <exception cref="ObjectDisposedException">It was disposed.</exception>
    public Task StartAgainAsync(CancellationToken cancellationToken = default) => _broker.StartAsync(cancellationToken);

    /// <summary>Ends the broker. Clients that are still connected are cut off. Data in memory are gone, those in a folder stay.</summary>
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
            Id = Guid.Empty, // chosen by the broker that creates it
            Partitions = partitions,
            Configs = [.. (configs ?? new Dictionary<string, string>()).Select(static c => KeyValuePair.Create(c.Key, (string?)c.Value))],
        };
    }
}
