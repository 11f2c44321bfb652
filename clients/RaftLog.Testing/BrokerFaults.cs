namespace RaftLog.Testing;

/// <summary>
/// What goes wrong with one broker because a test wants it to. Nothing does until it is told so. Thread-safe; each call counts for requests and
/// writes that begin after it.
/// </summary>
/// <remarks>
/// Requests go by the names of Kafka's protocol: <c>Produce</c>, <c>Fetch</c>, <c>Metadata</c>, <c>OffsetCommit</c>, <c>JoinGroup</c>. Faults for the
/// same kind of request strike one after the other, in the order in which they were asked for.
/// </remarks>
public sealed class BrokerFaults
{
    private readonly HostedBroker _broker;

    internal BrokerFaults(HostedBroker broker) => _broker = broker;

    /// <summary>How long each sync of the disk takes. A produce with acks=all waits for one.</summary>
    public TimeSpan DiskDelay
    {
        get => Disk.Delay;
        set => Disk.Delay = value;
    }

    internal DiskFaults Disk { get; } = new();

    internal RequestFaults Requests { get; } = new();

    /// <summary>Refuses the next requests of a kind, without carrying them out.</summary>
    /// <param name="api">The request: <c>Produce</c>.</param>
    /// <param name="error">Kafka's name of the error, which each item of the answer gets: <c>NOT_LEADER_OR_FOLLOWER</c>.</param>
    /// <param name="times">How many requests.</param>
    /// <exception cref="ArgumentException">The broker serves no such request, or Kafka has no such error.</exception>
    public void FailNext(string api, string error, int times = 1) =>
        Requests.Add(ProtocolNames.Api(api, _broker.ServedApis), new(ProtocolNames.Error(error)), times);

    /// <summary>Carries the next requests of a kind out, and holds each answer back for a while. Later answers on the same connection wait too.</summary>
    /// <param name="api">The request: <c>Fetch</c>.</param>
    /// <param name="delay">How long.</param>
    /// <param name="times">How many requests.</param>
    /// <exception cref="ArgumentException">The broker serves no such request.</exception>
    public void DelayNext(string api, TimeSpan delay, int times = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(delay.Ticks, nameof(delay));
        Requests.Add(ProtocolNames.Api(api, _broker.ServedApis), new(Delay: delay), times);
    }

    /// <summary>
    /// Carries the next requests of a kind out, and closes the connection in place of each answer: the client cannot know whether it was done.
    /// </summary>
    /// <param name="api">The request: <c>Produce</c>.</param>
    /// <param name="times">How many requests.</param>
    /// <exception cref="ArgumentException">The broker serves no such request.</exception>
    public void LoseNextAnswer(string api, int times = 1) => Requests.Add(ProtocolNames.Api(api, _broker.ServedApis), new(LosesAnswer: true), times);

    /// <summary>How many faults for a kind of request have yet to strike: 0 proves that all did.</summary>
    /// <param name="api">The request: <c>Produce</c>.</param>
    /// <exception cref="ArgumentException">The broker serves no such request.</exception>
    public int CountLeft(string api) => Requests.CountLeft(ProtocolNames.Api(api, _broker.ServedApis));

    /// <summary>Resets all connections of clients, which may connect again at once.</summary>
    public void CutConnections() => _broker.CutConnections();

    /// <summary>
    /// Cuts one client off from this broker until <see cref="HealClient"/>: the broker resets a connection instead of handling a request or sending a response.
    /// Other clients are not affected.
    /// </summary>
    /// <param name="clientId">The client's <c>client.id</c>.</param>
    /// <param name="apis">The requests that fail, such as <c>Heartbeat</c>; none for all.</param>
    /// <exception cref="ArgumentException">The broker serves no such request.</exception>
    public void DisconnectClient(string clientId, params string[] apis) => CutOff(clientId, apis, isSilent: false);

    /// <summary>
    /// As <see cref="DisconnectClient"/>, but connections stay open, as behind a firewall that drops packets: the client notices only by its timeouts. Later
    /// responses on the same connection are withheld too.
    /// </summary>
    /// <inheritdoc cref="DisconnectClient"/>
    public void SilenceClient(string clientId, params string[] apis) => CutOff(clientId, apis, isSilent: true);

    /// <summary>Ends <see cref="DisconnectClient"/> and <see cref="SilenceClient"/>. Connections with a withheld response are reset.</summary>
    /// <param name="clientId">The client's <c>client.id</c>.</param>
    public void HealClient(string clientId)
    {
        ArgumentNullException.ThrowIfNull(clientId);
        Requests.CutOffs.Heal(clientId);
    }

    /// <summary>
    /// Leaves no room on the disk. Completes when the broker has noticed: it refuses what is produced from then on, and producers try again. What is
    /// there can be read.
    /// </summary>
    public Task FillDiskAsync()
    {
        Disk.IsFull = true;
        return _broker.LookAtDiskAsync();
    }

    /// <summary>
    /// Takes back everything that has yet to strike, and heals the disk and all clients. Completes when the broker has noticed. A response that is
    /// already delayed still comes when its delay is over.
    /// </summary>
    public Task HealAsync()
    {
        Heal();
        return _broker.LookAtDiskAsync();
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
        Requests.CutOffs.Add(clientId, apis.Length == 0 ? served : Array.ConvertAll(apis, api => ProtocolNames.Api(api, served)), isSilent);
    }
}
