namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>A request's latency breakdown, from receiving its last byte to writing its response to the pipe.</summary>
/// <param name="Local">Time spent decoding and in the handler, on the receiving thread.</param>
/// <param name="Waiting">
/// Time spent waiting for a commit, data or an I/O thread. Zero if the handler responded synchronously.
/// </param>
/// <param name="Sending">Time from the response being ready until it is written, in request order.</param>
internal readonly record struct RequestTimes(TimeSpan Local, TimeSpan Waiting, TimeSpan Sending)
{
    internal TimeSpan Total => Local + Waiting + Sending;
}
