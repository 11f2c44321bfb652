using System.Security.Cryptography;
using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.History;

internal enum HistoryRelation
{
    /// <summary>No conflict is visible from this side. A peer with a longer lineage makes the comparison.</summary>
    Compatible,

    /// <summary>The peer lacks the latest ids. It is lagging, or was rolled back and may yet diverge.</summary>
    Behind,

    /// <summary>The two clusters were bootstrapped separately.</summary>
    OtherOrigin,

    /// <summary>Both metadata logs continued from one state, and committed different entries.</summary>
    Diverged,
}

/// <summary>The history of one broker's metadata log, and the rules for comparing histories (ADR 0008). Pure.</summary>
/// <param name="Origin">See <see cref="OriginOf"/>.</param>
/// <param name="MetadataTerm">The term of the broker's metadata replica.</param>
/// <param name="Lineage">The lineage that the broker knows to be committed.</param>
internal sealed record ClusterHistory(Guid Origin, Term MetadataTerm, Lineage Lineage)
{
    internal MetadataHistoryId Position => new(Origin, MetadataTerm, Lineage.Length, Lineage.Latest);

    /// <summary>
    /// Hashes the random directory uuids in a bootstrap record. Every release has stored that record on every broker,
    /// so an upgraded directory has an origin before it connects.
    /// </summary>
    internal static Guid OriginOf(Formation formation)
    {
        var uuids = string.Concat(formation.Voters.Select(static voter => voter.NodeUuid.ToString("N")));
        return new Guid(SHA256.HashData(Encoding.ASCII.GetBytes(uuids)).AsSpan(0, 16), bigEndian: true);
    }

    internal HistoryRelation Compare(MetadataHistoryId peer)
    {
        if (peer.Origin != Origin)
            return HistoryRelation.OtherOrigin;
        if (IsSeparatedByRecovery(peer.MetadataTerm) || peer.Length > Lineage.Length)
            return HistoryRelation.Compatible;
        if (!Lineage.Continues(peer.Length, peer.Latest))
            return HistoryRelation.Diverged;
        return peer.Length < Lineage.Length ? HistoryRelation.Behind : HistoryRelation.Compatible;
    }

    /// <summary>Compares both ways. Returns null if the histories can belong to one cluster.</summary>
    internal HistoryRelation? FindConflict(ClusterHistory peer) =>
        Compare(peer.Position) == HistoryRelation.OtherOrigin ? HistoryRelation.OtherOrigin
        : Compare(peer.Position) == HistoryRelation.Diverged || peer.Compare(Position) == HistoryRelation.Diverged
            ? HistoryRelation.Diverged
        : null;

    /// <summary>
    /// True if one side has a metadata recovery that the other side lacks. The lineages may then differ, because the
    /// superseded side quarantines its metadata log and copies the recovered log (ADR 0030).
    /// </summary>
    internal bool IsSeparatedByRecovery(Term peer) =>
        peer.IsInOtherHistoryThan(MetadataTerm) || MetadataTerm.IsInOtherHistoryThan(peer);
}
