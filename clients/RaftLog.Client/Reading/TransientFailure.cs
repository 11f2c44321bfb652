using System.Net;
using System.Net.Sockets;

namespace RaftLog.Client.Reading;

/// <summary>
/// Detects deserializer failures caused by an outage of a dependency, such as a schema registry. Such a record can be
/// retried.
/// </summary>
internal static class TransientFailure
{
    internal static bool IsCauseOf(Exception failure) =>
        failure switch
        {
            EndOfStreamException => false, // the record is too short
            IOException when failure.GetType().FullName == "Google.Protobuf.InvalidProtocolBufferException" => false,
            HttpRequestException { StatusCode: HttpStatusCode.NotFound } => false, // the record names an unknown schema
            IOException or TimeoutException or HttpRequestException or SocketException or OperationCanceledException =>
                true,
            RaftLogException rejection => rejection.IsRetriable,

            // A synchronous deserializer may block on a task.
            AggregateException several => several.InnerExceptions.Any(IsCauseOf),
            _ => failure.InnerException is { } cause && IsCauseOf(cause),
        };
}
