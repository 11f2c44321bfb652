using System.Text.Json;
using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

internal sealed class CamelCaseEnumConverter<TEnum>()
    : JsonStringEnumConverter<TEnum>(JsonNamingPolicy.CamelCase, allowIntegerValues: false)
    where TEnum : struct, Enum;
