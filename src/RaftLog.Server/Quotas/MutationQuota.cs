using RaftLog.Protocol;
using RaftLog.Server.Handlers.Admin;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Quotas;

/// <summary>How many partitions one request may create or delete (KIP-599).</summary>
/// <param name="quotas">The quotas.</param>
/// <param name="context">The request.</param>
/// <param name="strictFrom">The first version that knows THROTTLING_QUOTA_EXCEEDED. Clients with older ones get what they ask for, and wait afterwards.</param>
internal sealed class MutationQuota(ClientQuotas quotas, RequestContext context, short strictFrom)
{
    private TimeSpan _pause;

    /// <summary>For how long the client is to leave topics alone.</summary>
    internal int ThrottleTimeMs => (int)_pause.TotalMilliseconds;

    /// <summary>Takes the partitions of a topic that is about to change. The last topic that is allowed may be larger than what is left.</summary>
    /// <returns>The error when nothing is left.</returns>
    internal (ErrorCode Error, string? Message)? Veto(string topic, int partitions)
    {
        if (!quotas.AreSet) return null;
        var isStrict = context.Version >= strictFrom;
        var pause = quotas.Mutate(context, partitions, isStrict);
        if (pause > _pause) _pause = pause;
        return isStrict && pause > TimeSpan.Zero ? (ErrorCode.ThrottlingQuotaExceeded, KafkaTexts.Of(ErrorCode.ThrottlingQuotaExceeded)) : null;
    }

    /// <summary>Gives back what <see cref="Veto"/> took for topics that this request has not changed after all.</summary>
    internal void GiveBack(int partitions)
    {
        if (quotas.AreSet && partitions > 0) quotas.Mutate(context, -partitions, isStrict: false);
    }
}
