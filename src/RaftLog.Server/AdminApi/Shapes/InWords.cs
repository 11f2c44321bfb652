using System.Text.Json;
using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>Has an enum travel as its names, <c>likeThis</c>.</summary>
internal sealed class InWords<TEnum>() : JsonStringEnumConverter<TEnum>(JsonNamingPolicy.CamelCase, allowIntegerValues: false)
    where TEnum : struct, Enum;
