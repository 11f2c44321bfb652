using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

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
