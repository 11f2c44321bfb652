using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Xml;

namespace RaftLog.Client;

/// <summary>A failed attempt at a record. All consumers and handlers classify exceptions here.</summary>
internal sealed record Failure(Exception Reason, FailureKind Kind)
{
    // The client does not reference the packages of these types.
    private const string RegistryException = "RaftLog.Client.SchemaRegistry.SchemaRegistryException";
    private static readonly string[] ParserExceptions =
    [
        "Avro.AvroException",
        "Google.Protobuf.InvalidProtocolBufferException",
        "MessagePack.MessagePackSerializationException",
        "Newtonsoft.Json.JsonException",
        "ProtoBuf.ProtoException",
    ];

    private static readonly ConditionalWeakTable<Exception, object> Marks = [];

    /// <summary>True if the record may be valid. Such a record is neither skipped nor dead-lettered.</summary>
    internal bool IsTransient => Kind is FailureKind.Outage or FailureKind.Output or FailureKind.Unknown;

    /// <summary>Completes "the record …" in a health report.</summary>
    internal string StallReason =>
        Kind == FailureKind.Unknown
            ? $"waits for its deserializer to succeed. If the record is malformed, throw a FormatException. {Reason.Message}"
            : $"waits for a dependency: {Reason.Message}";

    /// <summary>
    /// Classifies an exception of any type, unless it has a mark already. A cause that is an outage prevails.
    /// </summary>
    internal static void Mark(Exception reason, FailureKind kind) => Marks.TryAdd(reason, kind);

    internal static Failure OfDeserializer(Exception reason) =>
        new(
            reason,
            HasCause(reason, IsOutage) ? FailureKind.Outage
                : HasCause(reason, static e => IsMalformed(e) || IsMarked(e, FailureKind.Malformed))
                    ? FailureKind.Malformed
                : FailureKind.Unknown
        );

    /// <summary>
    /// A handler's exception counts against its record, unless the schema registry or the cluster has failed, or a
    /// flush has reported a failure that may be another caller's.
    /// </summary>
    internal static Failure OfHandler(Exception reason) =>
        new(
            reason,
            HasCause(reason, static e =>
                    e is RaftLogException { IsUnattributed: true }
                    || IsRegistryOutage(e)
                    || IsMarked(e, FailureKind.Outage)
                )
                    ? FailureKind.Outage
                : HasCause(reason, static e => IsOutputRefused(e) || IsMarked(e, FailureKind.Output))
                    ? FailureKind.Output
                : FailureKind.Handler
        );

    /// <summary>Returns true if the cluster has rejected the client's credentials, or an ACL is missing.</summary>
    internal static bool IsDenial(Exception e) =>
        e
            is RaftLogException
            {
                ErrorCode: ErrorCode.TopicAuthorizationFailed
                    or ErrorCode.GroupAuthorizationFailed
                    or ErrorCode.ClusterAuthorizationFailed
                    or ErrorCode.TransactionalIdAuthorizationFailed
                    or ErrorCode.SaslAuthenticationFailed
            };

    internal static bool HasCause(Exception? failure, Func<Exception, bool> matches) =>
        failure switch
        {
            null => false,

            // A synchronous deserializer may block on a task.
            AggregateException several => several.InnerExceptions.Any(cause => HasCause(cause, matches)),
            _ => matches(failure) || HasCause(failure.InnerException, matches),
        };

    private static bool IsMarked(Exception e, FailureKind kind) =>
        Marks.TryGetValue(e, out var mark) && (FailureKind)mark == kind;

    private static bool IsOutage(Exception e) =>
        e is IOException or TimeoutException or HttpRequestException or SocketException or OperationCanceledException
            ? !IsMalformed(e)
            : e is RaftLogException { IsRetriable: true };

    private static bool IsMalformed(Exception e) =>
        e
            is FormatException
                or InvalidDataException
                or JsonException
                or XmlException
                or SerializationException
                or DecoderFallbackException
                // A binary parser throws these for a wrong length or tag.
                or EndOfStreamException
                or OverflowException
                or IndexOutOfRangeException
                or ArgumentOutOfRangeException
                or InvalidCastException
        || Array.Exists(ParserExceptions, name => IsA(e, name))
        || RegistryStatusOf(e) == HttpStatusCode.NotFound; // the record names an unknown schema

    /// <summary>
    /// A handler may derive its output topic from the record, so a fault of one topic counts against it.
    /// </summary>
    private static bool IsOutputRefused(Exception e) =>
        e is RaftLogException kafka
            ? (kafka.IsRetriable || IsDenial(kafka))
                && kafka.ErrorCode is not (ErrorCode.UnknownTopicOrPartition or ErrorCode.TopicAuthorizationFailed)
            : IsA(e, RegistryException);

    private static bool IsRegistryOutage(Exception e) =>
        IsA(e, RegistryException)
        && RegistryStatusOf(e)
            is not (HttpStatusCode.NotFound or HttpStatusCode.Conflict or HttpStatusCode.UnprocessableEntity);

    /// <summary>The status of an error that a schema registry has returned; null for a gateway's error page.</summary>
    private static HttpStatusCode? RegistryStatusOf(Exception e) =>
        e is HttpRequestException { InnerException: null } http && IsA(e, RegistryException) ? http.StatusCode : null;

    private static bool IsA(Exception e, string typeName)
    {
        var type = e.GetType();
        while (type is not null && type.FullName != typeName)
            type = type.BaseType;
        return type is not null;
    }
}
