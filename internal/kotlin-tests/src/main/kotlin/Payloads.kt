package payloads

import com.fasterxml.jackson.annotation.JsonAlias
import com.fasterxml.jackson.annotation.JsonProperty

/** The first version of a payload. The other classes are later versions of it. */
data class Original(val to: String, val cents: Long)

data class WithNote(val to: String, val cents: Long, val note: String? = null)

data class WithNoteWithoutDefault(val to: String, val cents: Long, val note: String?)

data class WithNoteWithDefault(val to: String, val cents: Long, val note: String? = "none")

data class WithNullableNumber(val to: String, val cents: Long, val note: Int? = null)

data class WithNullableFlag(val to: String, val cents: Long, val isNoted: Boolean? = null)

data class WithRenamedNote(val to: String, val cents: Long, @JsonProperty("memo") @JsonAlias("remark") val note: String? = null)

data class WithPrivateNote(val to: String, val cents: Long, @field:JsonProperty private val note: String? = null)

data class WithMutableNote(val to: String, val cents: Long) {
    var note: String? = null
}

open class Noted(var note: String? = null)

data class WithInheritedNote(val to: String, val cents: Long) : Noted()

@JvmRecord
data class RecordWithNote(val to: String, val cents: Long, val note: String? = null)

@JvmInline
value class Note(val text: String)

data class WithValueClassNote(val to: String, val cents: Long, val note: Note? = null)

data class WithDefaults(val to: String, val cents: Long, val currency: String = "EUR", val exponent: Int = 2, val isLive: Boolean = true)

@JvmRecord
data class RecordWithDefault(val to: String, val cents: Long, val currency: String = "EUR")

data class WithRequiredNumber(val to: String, val cents: Long, val exponent: Int)

data class WithRequiredFlag(val to: String, val cents: Long, val isLive: Boolean)

data class WithRequiredText(val to: String, val cents: Long, val currency: String)

data class WithRequiredList(val to: String, val cents: Long, val tags: List<String?>)

data class Batch(val charges: List<WithNote>)

/** Cannot be read back, because JSON does not record the type of the amount. */
data class Untyped(val amount: Any)
