using System.Text.Json.Serialization;
using RaftLog.Server.AdminApi.Shapes;

namespace RaftLog.Server.Observability;

/// <summary>What an event is about.</summary>
[JsonConverter(typeof(InWords<HappeningKind>))]
internal enum HappeningKind
{
    Election,
    Cluster,
    Topic,
    Group,
    Storage,
    Audit,
    Other,
}
