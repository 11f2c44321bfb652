using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The severity of an event or problem.</summary>
[JsonConverter(typeof(InWords<Severity>))]
internal enum Severity
{
    Info,
    Warning,
    Error,
}
