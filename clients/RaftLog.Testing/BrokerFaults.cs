namespace RaftLog.Testing;

/// <summary>
/// Injects faults into one broker. No fault is active by default. Each call affects the requests and writes that start
/// after it. Thread-safe.
/// </summary>
/// <remarks>
/// APIs use their Kafka protocol names, such as <c>Produce</c>, <c>Fetch</c>, <c>Metadata</c>, <c>OffsetCommit</c> and
/// <c>JoinGroup</c>. Faults for the same API are applied one at a time, in the order they were added.
/// </remarks>
public sealed class BrokerFaults
{
    private readonly HostedBroker _broker;

    internal BrokerFaults(HostedBroker broker) => _broker = broker;

    /// <summary>The delay added to each fsync. A produce with acks=all waits for an fsync.</summary>
    public TimeSpan DiskDelay
    {
        get => Disk.Delay;
        set => Disk.Delay = value;
    }

    internal DiskFaults Disk { get; } = new();

    internal RequestFaults Requests { get; } = new();

    /// <summary>Fails the next requests of an API without executing them.</summary>
    /// <param name="api">The API name, such as <c>Produce</c>.</param>
    /// <param name="error">
    /// The Kafka error for every item in the response, such as <c>NOT_LEADER_OR_FOLLOWER</c>.
    /// </param>
    /// <param name="times">The number of requests.</param>
    /// <exception cref="ArgumentException">The API is unknown or unsupported, or the error name is unknown.</exception>
    public void FailNext(string api, string error, int times = 1) =>
        Requests.Add(ProtocolNames.Api(api, _broker.ServedApis), new(ProtocolNames.Error(error)), times);

    /// <summary>
    /// Executes the next requests of an API but delays their responses. Later responses on the same connection wait
    /// too.
    /// </summary>
    /// <param name="api">The API name, such as <c>Fetch</c>.</param>
    /// <param name="delay">The delay of each response.</param>
    /// <param name="times">The number of requests.</param>
    /// <exception cref="ArgumentException">The API is unknown or unsupported.</exception>
    public void DelayNext(string api, TimeSpan delay, int times = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(delay.Ticks, nameof(delay));
        Requests.Add(ProtocolNames.Api(api, _broker.ServedApis), new(Delay: delay), times);
    }

    /// <summary>
    /// Executes the next requests of an API but closes the connection instead of responding, so the client cannot know
    /// the outcome.
    /// </summary>
    /// <param name="api">The API name, such as <c>Produce</c>.</param>
    /// <param name="times">The number of requests.</param>
    /// <exception cref="ArgumentException">The API is unknown or unsupported.</exception>
    public void LoseNextAnswer(string api, int times = 1) =>
        Requests.Add(ProtocolNames.Api(api, _broker.ServedApis), new(DropsResponse: true), times);

    /// <summary>Returns the number of pending faults for an API. Zero means that all were triggered.</summary>
    /// <param name="api">The API name, such as <c>Produce</c>.</param>
    /// <exception cref="ArgumentException">The API is unknown or unsupported.</exception>
    public int CountLeft(string api) => Requests.CountLeft(ProtocolNames.Api(api, _broker.ServedApis));

    /// <summary>Resets all client connections. Clients can reconnect immediately.</summary>
    public void CutConnections() => _broker.CutConnections();

    /// <summary>
    /// Cuts one client off from this broker until <see cref="HealClient"/>: the broker resets a connection instead of
    /// handling a request or sending a response. Other clients are not affected.
    /// </summary>
    /// <param name="clientId">The client's <c>client.id</c>.</param>
    /// <param name="apis">The APIs that fail, such as <c>Heartbeat</c>; empty for all.</param>
    /// <exception cref="ArgumentException">An API is unknown or unsupported.</exception>
    public void DisconnectClient(string clientId, params string[] apis) => CutOff(clientId, apis, isSilent: false);

    /// <summary>
    /// Like <see cref="DisconnectClient"/>, but connections stay open, as with a firewall that drops packets, so the
    /// client sees only timeouts. Later responses on the same connection are withheld too.
    /// </summary>
    /// <inheritdoc cref="DisconnectClient"/>
    public void SilenceClient(string clientId, params string[] apis) => CutOff(clientId, apis, isSilent: true);

    /// <summary>
    /// Ends <see cref="DisconnectClient"/> and <see cref="SilenceClient"/>. Connections with a withheld response are
    /// reset.
    /// </summary>
    /// <param name="clientId">The client's <c>client.id</c>.</param>
    public void HealClient(string clientId)
    {
        ArgumentNullException.ThrowIfNull(clientId);
        Requests.CutOffs.Heal(clientId);
    }

    /// <summary>
    /// Simulates a full disk. Completes once the broker has detected it and rejects produce requests with a retriable
    /// error. Existing records remain readable.
    /// </summary>
    public Task FillDiskAsync()
    {
        Disk.IsFull = true;
        return _broker.CheckDiskAsync();
    }

    /// <summary>
    /// Clears all pending request faults, disk faults and client disconnections. Completes once the broker has detected
    /// the change. A response that is already delayed is still sent only after its delay.
    /// </summary>
    public Task HealAsync()
    {
        Heal();
        return _broker.CheckDiskAsync();
    }

    internal void Heal()
    {
        Requests.Clear();
        (Disk.Delay, Disk.IsFull) = (TimeSpan.Zero, false);
    }

    private void CutOff(string clientId, string[] apis, bool isSilent)
    {
        ArgumentNullException.ThrowIfNull(clientId);
        ArgumentNullException.ThrowIfNull(apis);
        var served = _broker.ServedApis;
        Requests.CutOffs.Add(
            clientId,
            apis.Length == 0 ? served : Array.ConvertAll(apis, api => ProtocolNames.Api(api, served)),
            isSilent
        );
    }
}
