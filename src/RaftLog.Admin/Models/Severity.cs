using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The severity of an event or problem.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<Severity>))]
internal enum Severity
{
    Info,
    Warning,
    Error,
}
