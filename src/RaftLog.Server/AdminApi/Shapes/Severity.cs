using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>How much something matters.</summary>
[JsonConverter(typeof(InWords<Severity>))]
internal enum Severity
{
    Info,
    Warning,
    Error,
}
