using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>Applies the controller mutation quota to one request (KIP-599).</summary>
/// <param name="strictFrom">
/// The first version that supports THROTTLING_QUOTA_EXCEEDED. Older requests succeed, and the client is throttled
/// afterwards.
/// </param>
internal sealed class MutationQuota(ClientQuotas quotas, RequestContext context, short strictFrom)
{
    private TimeSpan _throttleTime;

    /// <summary>The throttle time for the response.</summary>
    internal int ThrottleTimeMs => (int)_throttleTime.TotalMilliseconds;

    /// <summary>
    /// Charges a topic's partitions before the change. The last accepted topic may overdraw the quota.
    /// </summary>
    /// <returns>The error if the quota is exhausted, otherwise null.</returns>
    internal (ErrorCode Error, string? Message)? Charge(string topic, int partitions)
    {
        if (!quotas.AreSet)
            return null;
        var isStrict = context.Version >= strictFrom;
        var throttleTime = quotas.RecordMutations(context, partitions, isStrict);
        if (throttleTime > _throttleTime)
            _throttleTime = throttleTime;
        return isStrict && throttleTime > TimeSpan.Zero
            ? (ErrorCode.ThrottlingQuotaExceeded, KafkaErrorMessages.Of(ErrorCode.ThrottlingQuotaExceeded))
            : null;
    }

    /// <summary>
    /// Refunds the partitions that <see cref="Charge"/> charged for topics that this request did not change.
    /// </summary>
    internal void Refund(int partitions)
    {
        if (quotas.AreSet && partitions > 0)
            quotas.RecordMutations(context, -partitions, isStrict: false);
    }
}
