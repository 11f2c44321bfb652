using System.Text.Json.Serialization;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Models;

/// <summary>The severity of an event or problem.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<Severity>))]
internal enum Severity
{
    Info,
    Warning,
    Error,
}
