using System.Text.Json.Serialization;

namespace RaftLog.Server.Observability;

/// <summary>The category of an event.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<BrokerEventKind>))]
internal enum BrokerEventKind
{
    Election,
    Cluster,
    Topic,
    Group,
    Storage,
    Audit,
    Other,
}
