using System.Collections.Concurrent;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Replication.Shares;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>Finds the suspect records that a share group member has locked, on this broker and on the others.</summary>
/// <remarks>
/// A broker locks suspect records first, and then asks the others. Of two brokers that race, at least one therefore
/// sees the other's locks. The request is the group id and the member id, each as a LEB128 length and UTF-8. The
/// response is one byte, a <see cref="Suspicion"/>.
/// </remarks>
internal sealed class SuspectLookup(SuspectLocks local, IClusterMetadata cluster, IPeerCalls peers, TimeProvider time)
{
    /// <summary>Bounds the members that another broker has asked about, and that never fetch here.</summary>
    private const int AskedAboutMax = 10_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>The members that may hold an isolated record on another broker.</summary>
    private readonly ConcurrentDictionary<(string Group, string Member), bool> _askedAbout = new();

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(PeerCallKind.FindSuspectLocks, (_, request, _) =>
        {
            using var reader = new BinaryReader(new MemoryStream(request.ToArray()));
            var (groupId, member) = (reader.ReadString(), reader.ReadString());
            if (_askedAbout.Count >= AskedAboutMax)
                _askedAbout.Clear();
            _askedAbout[(groupId, member)] = true;
            return new(new[] { (byte)local.Of(groupId, member) });
        });

    internal Suspicion FindHere(string groupId, string member) => local.Of(groupId, member);

    /// <summary>
    /// True if the member holds an isolated record on another broker. That broker has asked about the member, so the
    /// fetches of all other members cost no call.
    /// </summary>
    internal async ValueTask<bool> IsIsolatedElsewhereAsync(string groupId, string member)
    {
        if (
            !_askedAbout.TryRemove((groupId, member), out _)
            || await FindElsewhereAsync(groupId, member) != Suspicion.Isolated
        )
            return false;
        _askedAbout[(groupId, member)] = true;
        return true;
    }

    /// <summary>An unreachable broker counts as having no locks, so that it does not stop the deliveries.</summary>
    internal async Task<Suspicion> FindElsewhereAsync(string groupId, string member)
    {
        var image = cluster.Image;
        var request = new MemoryStream();
        await using (var writer = new BinaryWriter(request))
        {
            writer.Write(groupId);
            writer.Write(member);
        }

        using var timeout = new CancellationTokenSource(Timeout, time);
        var found = await Task.WhenAll(
            image
                .Brokers.Values.Where(broker => !broker.IsFenced && broker.Id != cluster.SelfId)
                .Select(broker => CallAsync(broker.Id, request.ToArray(), timeout.Token))
        );
        return found.DefaultIfEmpty().Max();
    }

    private async Task<Suspicion> CallAsync(NodeId broker, byte[] request, CancellationToken cancellationToken)
    {
        try
        {
            var bytes = await peers.CallAsync(broker, (byte)PeerCallKind.FindSuspectLocks, request, cancellationToken);
            return bytes.Span is [var found and <= (byte)Suspicion.Isolated] ? (Suspicion)found : Suspicion.None;
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            return Suspicion.None;
        }
    }
}
