namespace RaftLog.Client.Connections;

/// <content>
/// Quotas (KIP-219). A broker reports a throttle time in a response, and reads no request from the connection until it
/// has passed.
/// </content>
internal sealed partial class BrokerConnection
{
    /// <summary>The timestamp until which no request is sent; 0 if the connection is not throttled.</summary>
    private long _throttledUntil;

    /// <summary>Holds back requests for a throttle time, which does not count towards their timeouts.</summary>
    private void Throttle(ApiKey api, int throttleTimeMs)
    {
        if (throttleTimeMs <= 0)
            return;
        var now = Time.GetTimestamp();
        var until = now + Ticks(TimeSpan.FromMilliseconds(throttleTimeMs));
        if (api == ApiKey.Produce)
            _services.NoteProduceThrottle(until);
        lock (_gate)
        {
            var added = until - Math.Max(now, _throttledUntil);
            if (added <= 0)
                return;
            _throttledUntil = until;
            foreach (var call in PendingCalls)
                (call.Deadline, call.CheckAt) = (call.Deadline + added, call.CheckAt + added);
            Arm(until, now);
        }
    }

    /// <summary>Sends the held requests if the throttle time has passed.</summary>
    private void CheckThrottle(long now)
    {
        lock (_gate)
        {
            if (_throttledUntil == 0)
                return;
            if (_throttledUntil > now)
            {
                Arm(_throttledUntil, now);
                return;
            }

            _throttledUntil = 0;
        }

        StartSending();
    }
}
